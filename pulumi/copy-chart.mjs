// Puts the Helm chart into the package, for the component Etcdroll.
import { cpSync, rmSync } from "node:fs";
import { URL } from "node:url";

const copy = new URL("dist/chart", import.meta.url);
rmSync(copy, { recursive: true, force: true });
cpSync(new URL("../deploy/charts/etcdroll", import.meta.url), copy, { recursive: true });
