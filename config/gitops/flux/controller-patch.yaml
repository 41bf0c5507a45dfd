# While Flux waits for a rollout, it applies no new commit until its timeout: not even the one that corrects a
# mistyped image. This patch makes a new commit end the wait. Add it to flux-system/kustomization.yaml:
#
#   patches:
#   - path: controller-patch.yaml
#     target: {kind: Deployment, name: kustomize-controller}
- op: add
  path: /spec/template/spec/containers/0/args/-
  value: --feature-gates=CancelHealthCheckOnNewRevision=true
