// Headers and CA for a Prometheus, from an Environment and its Secret. Messages never hold a value
// of the Secret.
import type { Secret } from "kubernetes-types/core/v1.js";

import { LABELS } from "#api/meta/index.ts";
import type { PrometheusAccess } from "#api/oaas/v1alpha1/index.ts";
import { KINDS, type Client, type ObjectKey } from "#controllers/runtime/index.ts";

import { PrometheusError, type Login } from "./prometheus.ts";

/** `data` of a Secret: values in base64. */
export type SecretData = Readonly<Record<string, string>>;

const OPT_IN = `${LABELS.prometheusLogin}=true`;

/**
 * Reads a Secret only if it has the opt-in label. Otherwise the editor of an Environment could have
 * any Secret of the operator's namespace sent to an address of their choice.
 */
export async function readLoginSecret(
  client: Pick<Client, "list">,
  { namespace, name }: Required<ObjectKey>,
  signal: AbortSignal,
): Promise<SecretData | undefined> {
  const only = { namespace, fieldSelector: `metadata.name=${name}`, labelSelector: OPT_IN, signal };
  const [secret] = await client.list<Secret>(KINDS.Secret, only);
  return secret && (secret.data ?? {});
}

/** `secret` is the one that `access` names, if it exists. Throws PrometheusError. */
export function loginOf(access: PrometheusAccess, secret: SecretData | undefined): Login {
  const { secretName, tenant } = access;
  const headers = tenant === undefined ? {} : { "x-scope-orgid": tenant };
  if (secretName === undefined) return { headers };
  const invalid = (problem: string): PrometheusError =>
    new PrometheusError(`Secret ${secretName} of spec.prometheusAccess.secretName ${problem}`);
  if (secret === undefined)
    throw invalid(`is not in the operator's namespace, or lacks the label ${OPT_IN}`);
  // A value that was read from a file usually ends with a line break.
  const [token, username, password, ca] = ["token", "username", "password", "ca.crt"].map(
    (key) =>
      Buffer.from(secret[key] ?? "", "base64")
        .toString()
        .replace(/^\uFEFF|[\r\n]+$/g, "") || undefined,
  );
  if (ca !== undefined && !ca.includes("-----BEGIN CERTIFICATE-----")) {
    throw invalid("has a ca.crt that is not a PEM certificate");
  }
  if ((username === undefined) !== (password === undefined)) {
    throw invalid("needs both username and password");
  }
  if (token !== undefined) {
    if (username !== undefined) throw invalid("has token and username; remove one");
    if (!/^[!-~]+$/.test(token)) throw invalid("has a token with spaces or non-ASCII characters");
    return { headers: { ...headers, authorization: `Bearer ${token}` }, ca };
  }
  if (username !== undefined) {
    const basic = Buffer.from(`${username}:${password}`).toString("base64");
    return { headers: { ...headers, authorization: `Basic ${basic}` }, ca };
  }
  if (ca === undefined) throw invalid("needs token, or username and password, or ca.crt");
  return { headers, ca };
}
