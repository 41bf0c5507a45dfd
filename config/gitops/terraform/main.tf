# Applies the StatefulSet, and then waits for etcdroll in a separate resource. If
# the wait fails, Terraform does not taint the StatefulSet, and the next apply
# waits again.
#
# Put the plugin kubectl-etcdroll on the PATH. With it, a refused template or a
# halted rollout fails the apply at once, with its cause. Without it, they run
# into the timeout.
#
# The plugin waits for whatever template it finds, so the last command also waits
# for this release. It times out if kubectl's context is not the provider's cluster.

terraform {
  required_version = ">= 1.4" # terraform_data
  required_providers {
    kubernetes = { source = "hashicorp/kubernetes", version = ">= 2.20" }
  }
}

variable "namespace" {
  type    = string
  default = "etcd"
}

variable "set" {
  type    = string
  default = "etcd"
}

locals {
  # In statefulset.yaml: the label etcdroll.dev/managed, and a partition that equals replicas.
  manifest = yamldecode(file("${path.module}/statefulset.yaml"))
  # A new name for each change of the manifest.
  release = substr(sha256(jsonencode(local.manifest)), 0, 16)
}

resource "kubernetes_manifest" "etcd" {
  manifest = merge(local.manifest, {
    metadata = merge(local.manifest.metadata, {
      annotations = merge(lookup(local.manifest.metadata, "annotations", {}), {
        "etcdroll.dev/release" = local.release
      })
    })
  })
}

resource "terraform_data" "rolled_out" {
  triggers_replace = [local.release]
  depends_on       = [kubernetes_manifest.etcd]

  provisioner "local-exec" {
    environment = { NAMESPACE = var.namespace, NAME = var.set, RELEASE = local.release }
    command     = <<-EOT
      if command -v kubectl-etcdroll >/dev/null; then
        kubectl etcdroll wait "$NAME" -n "$NAMESPACE" --timeout=30m || exit
      fi
      kubectl -n "$NAMESPACE" wait "statefulset/$NAME" --timeout=30m --for=jsonpath='{.metadata.annotations.etcdroll\.dev/converged}'="$RELEASE"
    EOT
  }
}
