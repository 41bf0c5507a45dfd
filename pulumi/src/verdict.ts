import { Finding, Proposal, UnusablePlugin } from "./plugin";

/** What a preview says about one StatefulSet, without its name. An error fails the preview. The others are one line. */
export interface Verdict {
  level: "info" | "warn" | "error";
  text: string;
}

/** What the plugin has said, or why it has failed. It is not asked about a StatefulSet with an unknown value. */
export type Answer = Proposal | Error | undefined;

/** What Pulumi will do with a StatefulSet that is in the cluster. */
export interface Facts {
  isReplaced: boolean;
  isChanged: boolean;
  isSecret: boolean;
}

/** Pulumi marks a whole spec as secret if one value is, so we cannot tell which words of a message would reveal it. */
const hidden = "the details are hidden, because the StatefulSet holds a Pulumi secret";

const recipe = "https://github.com/etcdroll/etcdroll/blob/main/docs/reference/pulumi.md#change-an-immutable-field";

export function notChecked(why: string): Verdict {
  return { level: "warn", text: `was not checked: ${why}` };
}

function refused(lines: string[]): Verdict {
  return { level: "error", text: ["is refused:", ...lines].join("\n  ") };
}

/** Only a change can fail the preview. Otherwise the failure would prevent nothing but the rest of the update. */
export function verdictOf(answer: Answer, facts: Facts): Verdict {
  if (facts.isReplaced) {
    return ofReplacement(answer, facts);
  }
  if (answer === undefined) {
    return notChecked("it has a value that is known only during the update");
  }
  if (answer instanceof UnusablePlugin) {
    return facts.isChanged ? { level: "error", text: `would change, and cannot be checked: ${answer.message}` } : notChecked(answer.message);
  }
  if (answer instanceof Error) {
    return notChecked(facts.isSecret ? `the plugin has failed, and ${hidden}` : answer.message);
  }
  const { level, text } = ofProposal(answer, facts);
  return { level, text: facts.isChanged ? text : `(as it is in the cluster) ${text}` };
}

/** The plugin can name the field. Its other findings must wait, because they may advise to skip the preview. */
function ofReplacement(answer: Answer, { isSecret }: Facts): Verdict {
  const harm = "Pulumi would delete it with all its pods, and create it again. Do not skip this preview";
  const field = answer instanceof Error ? undefined : answer?.findings.find(({ code }) => code === "ImmutableField");
  if (field?.remedy && !isSecret) {
    return refused([harm, `${field.code}: ${field.what}`, `What to do: ${field.remedy}`]);
  }
  return refused([
    harm,
    "What to do: run pulumi preview --diff to see the field or option that causes the replacement, and keep its old value. "
      + `To change it while the pods keep running, follow ${recipe}`,
    "If Pulumi shows a creation, the StatefulSet exists already. Give it the option aliases if you have renamed the resource, and otherwise import",
  ]);
}

function ofProposal({ podsToReplace, findings, notes = [], warnings = [] }: Proposal, { isChanged, isSecret }: Facts): Verdict {
  const describe = ({ code, what }: Finding) => `${code}: ${isSecret ? hidden : what}`;
  const advise = ({ code, remedy }: Finding) => remedy && !isSecret ? remedy : `run kubectl etcdroll explain ${code}`;
  // A gate holds back only the replacement of a pod. A flaw that all members run with must not fail each change.
  const hasEffect = (finding: Finding) => finding.gate === undefined || podsToReplace.length > 0;
  const final = findings.filter((finding) => finding.final && hasEffect(finding));
  if (isChanged && final.length > 0) {
    const lines = final.flatMap((finding) => [describe(finding), `What to do: ${advise(finding)}`]);
    if (final.every((finding) => finding.overridable)) {
      lines.push("Only an applied template can get an override. For that, run pulumi up --skip-preview, and then kubectl etcdroll status");
    }
    return refused(lines);
  }
  const listed = (title: string, texts: string[]) => texts.length === 0 ? "" : `. ${title}: ${isSecret ? hidden : texts.join("; ")}`;
  const noted = listed("Warnings", warnings) + listed("Notes", notes.filter((note) => !warnings.includes(note)));
  if (findings.length > 0) {
    return { level: "warn", text: `may be blocked in its next rollout: ${findings.map(describe).join("; ")}${noted}` };
  }
  return { level: warnings.length > 0 ? "warn" : "info", text: `has no finding. Pods to replace: ${podsToReplace.join(", ") || "none"}${noted}` };
}
