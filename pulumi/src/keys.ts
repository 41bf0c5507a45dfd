// Of etcdroll. internal/keys/keys.go explains them.
export const managedLabel = "etcdroll.dev/managed";
export const configAnnotation = "etcdroll.dev/config";
export const releaseAnnotation = "etcdroll.dev/release";
export const convergedAnnotation = "etcdroll.dev/converged";
export const convergedRevisionAnnotation = "etcdroll.dev/converged-revision";
export const configKey = "config.yaml";

// Of Pulumi's Kubernetes provider.
export const waitForAnnotation = "pulumi.com/waitFor";
export const timeoutAnnotation = "pulumi.com/timeoutSeconds";
export const skipAwaitAnnotation = "pulumi.com/skipAwait";
export const patchForceAnnotation = "pulumi.com/patchForce";
