// The syntax of label keys and values. Source: Kubernetes, "Labels and Selectors", section "Syntax
// and character set".

const DNS_LABEL = /^[a-z0-9]([-a-z0-9]*[a-z0-9])?$/;
const NAME = /^[A-Za-z0-9]([-\w.]{0,61}[A-Za-z0-9])?$/;
const SUBDOMAIN_LENGTH_MAX = 253;

/** True if the text can be the prefix of a label key. */
export function isDnsSubdomain(text: string): boolean {
  return text.length <= SUBDOMAIN_LENGTH_MAX && text.split(".").every((one) => DNS_LABEL.test(one));
}

/** True for `name` or `prefix/name`, the form of label keys and finalizers. */
export function isQualifiedName(text: string): boolean {
  const slash = text.indexOf("/");
  return NAME.test(text.slice(slash + 1)) && (slash < 0 || isDnsSubdomain(text.slice(0, slash)));
}

/** True if the text can be the value of a label. */
export function isLabelValue(text: string): boolean {
  return text === "" || NAME.test(text);
}
