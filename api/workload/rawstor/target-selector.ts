// Selects OstTargets by their labels, for the operator's placement and the CSI driver's capacity.
// The text form is that of `kubectl get -l`.
// Source: https://kubernetes.io/docs/concepts/overview/working-with-objects/labels/
import type { LabelSelector, LabelSelectorRequirement } from "../../meta/index.ts";

type Labels = Readonly<Record<string, string>>;

/** The limits of {@link LabelSelector} in the CRDs. */
const TERMS_MAX = 16;
const VALUES_MAX = 32;

const NAME = "[A-Za-z0-9](?:[-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?";
const KEY = `(?:[a-z0-9](?:[-a-z0-9.]{0,251}[a-z0-9])?/)?${NAME}`;
const EXISTENCE = new RegExp(`^(!?)\\s*(${KEY})$`);
const EQUALITY = new RegExp(`^(${KEY})\\s*(==?|!=)\\s*(${NAME})?$`);
const SET = new RegExp(`^(${KEY})\\s+(in|notin)\\s*\\(\\s*(${NAME}(?:\\s*,\\s*${NAME})*)\\s*\\)$`);

/** A parsed selector, or the problem with its text. */
export type ParsedSelector =
  | { readonly kind: "ok"; readonly selector: LabelSelector }
  | { readonly kind: "invalid"; readonly message: string };

/** Whether a target with these labels may be used. Without a selector, all may. */
export function selects(selector: LabelSelector | undefined, labels: Labels = {}): boolean {
  return termsOf(selector).every(({ key, operator, values = [] }) => {
    const value = Object.hasOwn(labels, key) ? labels[key] : undefined;
    if (operator === "Exists") return value !== undefined;
    if (operator === "DoesNotExist") return value === undefined;
    const isIn = value !== undefined && values.includes(value);
    return operator === "In" ? isIn : !isIn;
  });
}

/** Parses terms that are joined by commas, such as `disk=ssd,tier in (a,b),!reserved`. */
export function parseSelector(text: string): ParsedSelector {
  const matchExpressions: LabelSelectorRequirement[] = [];
  for (const part of text.split(/,(?![^(]*\))/).map((one) => one.trim())) {
    const term = parseTerm(part);
    if (term === undefined) {
      const message =
        `"${part}" is not a term of a label selector: write KEY=VALUE, KEY!=VALUE, ` +
        "KEY in (A,B), KEY notin (A,B), KEY or !KEY, and join terms with commas";
      return { kind: "invalid", message };
    }
    matchExpressions.push(term);
  }
  const hasLongList = matchExpressions.some(({ values = [] }) => values.length > VALUES_MAX);
  if (matchExpressions.length > TERMS_MAX || hasLongList) {
    const message = `use at most ${TERMS_MAX} terms, with at most ${VALUES_MAX} values each`;
    return { kind: "invalid", message };
  }
  return { kind: "ok", selector: { matchExpressions } };
}

/**
 * The clause that a message about missing room gets if the selector leaves targets out, else
 * nothing. `targets` has the labels of every target.
 */
export function selectorAdviceOf(
  selector: LabelSelector | undefined,
  targets: readonly { readonly labels?: Labels }[],
): readonly string[] {
  const count = targets.filter(({ labels }) => selects(selector, labels)).length;
  if (count === targets.length) return [];
  const text = termsOf(selector).map(termText).join(",");
  return [
    `the selector "${text}" matches ${count} of ${targets.length} OstTargets: label more of them ` +
      "(kubectl label ost), or change parameters.selector of the StorageClass or policy.selector",
  ];
}

function termsOf(selector: LabelSelector | undefined): readonly LabelSelectorRequirement[] {
  const { matchLabels = {}, matchExpressions = [] } = selector ?? {};
  const equalities = Object.entries(matchLabels).map(([key, value]): LabelSelectorRequirement => ({
    key,
    operator: "In",
    values: [value],
  }));
  return [...equalities, ...matchExpressions];
}

function parseTerm(text: string): LabelSelectorRequirement | undefined {
  const [, not, name] = EXISTENCE.exec(text) ?? [];
  if (name !== undefined) return { key: name, operator: not === "" ? "Exists" : "DoesNotExist" };
  const [, key, relation, list = ""] = EQUALITY.exec(text) ?? SET.exec(text) ?? [];
  if (key === undefined) return undefined;
  const operator = relation === "!=" || relation === "notin" ? "NotIn" : "In";
  return { key, operator, values: list.split(",").map((value) => value.trim()) };
}

function termText({ key, operator, values = [] }: LabelSelectorRequirement): string {
  if (operator === "Exists") return key;
  if (operator === "DoesNotExist") return `!${key}`;
  if (values.length === 1) return `${key}${operator === "In" ? "=" : "!="}${values.join()}`;
  return `${key} ${operator.toLowerCase()} (${values.join()})`;
}
