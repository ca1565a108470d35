// Validates the names that a user gives to the scaffold, and derives their other spellings. The
// names go into source code, YAML and paths unquoted, so each has a strict pattern. Pure.

/** The user's command or project is invalid. The message says how to correct it. */
export class ScaffoldError extends Error {
  override readonly name = "ScaffoldError";
}

/** The spellings of a kind, such as BackupPolicy. */
export type KindNames = {
  readonly kind: string;
  readonly group: string;
  /** `backuppolicy` */
  readonly singular: string;
  /** `backuppolicies` */
  readonly plural: string;
  /** `backup-policy` */
  readonly dashed: string;
  /** `backupPolicy` */
  readonly camel: string;
  /** `BACKUP_POLICY` */
  readonly constant: string;
};

const LABEL = "[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?";
const GROUP = new RegExp(`^${LABEL}(\\.${LABEL})+$`);
/** A CRD's name, `<plural>.<group>`, has at most 253 characters. */
const GROUP_LENGTH_MAX = 180;
/** Leaves room for suffixes in names that have at most 63 characters. */
const OPERATOR_LENGTH_MAX = 40;

/** Throws {@link ScaffoldError} for a name that Kubernetes would refuse. */
export function parseKindNames(kind: string, group: string, givenPlural?: string): KindNames {
  if (!/^[A-Z][A-Za-z0-9]{1,40}$/.test(kind)) {
    throw new ScaffoldError(
      `${kind}: a kind has 2 to 41 letters and digits and begins with a capital, as in WebSite`,
    );
  }
  if (group.length > GROUP_LENGTH_MAX || !GROUP.test(group)) {
    throw new ScaffoldError(`--group ${group}: use a domain in lower case, such as example.com`);
  }
  if (/(^|\.)(k8s|kubernetes)\.io$/.test(group)) {
    throw new ScaffoldError(`--group ${group}: Kubernetes reserves this domain; use your own`);
  }
  const singular = kind.toLowerCase();
  const plural = givenPlural ?? pluralOf(singular);
  if (!/^[a-z][a-z0-9]{0,62}$/.test(plural)) {
    throw new ScaffoldError(`--plural ${plural}: use at most 63 lower-case letters and digits`);
  }
  const words = kind.split(/(?<=[a-z0-9])(?=[A-Z])|(?<=[A-Z])(?=[A-Z][a-z])/);
  const camel = words.map((word, at) => (at === 0 ? word.toLowerCase() : word)).join("");
  const [dashed, constant] = [words.join("-").toLowerCase(), words.join("_").toUpperCase()];
  return { kind, group, singular, plural, dashed, camel, constant };
}

function pluralOf(singular: string): string {
  if (/[^aeiou]y$/.test(singular)) return `${singular.slice(0, -1)}ies`;
  return /(s|x|z|ch|sh)$/.test(singular) ? `${singular}es` : `${singular}s`;
}

/**
 * Derives the operator's name, which must be valid for a Service, from that of its folder. Throws
 * {@link ScaffoldError} if npm would refuse the folder's name.
 */
export function parseOperatorName(folder: string): string {
  if (!/^[a-z0-9][-a-z0-9_.]{0,200}$/.test(folder)) {
    throw new ScaffoldError(
      `${folder}: name the folder with lower-case letters, digits and dashes`,
    );
  }
  const dashed = folder.replaceAll(/[_.]/g, "-").replace(/^\d/, "operator-$&");
  return dashed.slice(0, OPERATOR_LENGTH_MAX).replace(/-+$/, "");
}
