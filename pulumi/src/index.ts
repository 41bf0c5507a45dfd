export type { ConfigurationArgs, TlsArgs, WindowArgs } from "./configuration";
export { Etcdroll } from "./etcdroll";
export type { EtcdrollArgs } from "./etcdroll";
export { EtcdRollingUpgrade } from "./etcdRollingUpgrade";
export type { EtcdRollingUpgradeArgs } from "./etcdRollingUpgrade";
export { EtcdRollout } from "./etcdRollout";
export type { EtcdRolloutArgs, StatefulSetSource } from "./etcdRollout";
export { managedEtcd, managedEtcdManifest } from "./managedEtcd";
export type { ManagedEtcdArgs, SetTransform } from "./managedEtcd";
