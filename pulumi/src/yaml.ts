import { CORE_SCHEMA, intYaml11Tag, load, LoadOptions, mergeTag } from "js-yaml";

// kubectl and etcdroll know merge keys and numbers such as 1_000, which YAML 1.2 has dropped.
const schema = CORE_SCHEMA.withTags(mergeTag, intYaml11Tag);

/** Reads exactly one document. */
export function readYaml(text: string, options: LoadOptions = {}): unknown {
  return load(text, { ...options, schema });
}
