// `npm run convert -- FILE`: upstream's packages, collections and runtimes as our kinds, on stdout.
// Warnings go to stderr. Ends with 1, and prints no object, if something cannot be converted.
// With `--etcd URL`, the packages come from the store of upstream's Package Manager.
import { parseArgs } from "node:util";

import { convert, type Conversion, type Note } from "#api/convert/index.ts";
import { kubectlYaml } from "#api/convert/kubectl-yaml.ts";
import { loadSpecSchema } from "#cli/settings/schema.ts";

import { readEtcd } from "./etcd.ts";
import { ETCD_FLAGS, readEtcdSettings, type EtcdFlags } from "./etcd-settings.ts";
import { convertedReportOf, rawReportOf } from "./records.ts";
import { readText } from "./text.ts";
import { invalidOf, unservedOf } from "./unserved.ts";

const HELP = `npm run convert -- FILE...
npm run convert -- --etcd URL [FLAGS]

Converts documents of oaas-rs and of the Java platform to our kinds: packages (YAML or JSON), the
JSON of ODGM_COLLECTION, and upstream's ClassRuntime objects. FILE may be - for standard input.
Objects go to standard output, notes with path and line to standard error.

  npm run -s convert -- package.yml | kubectl apply --server-side -f -

With --etcd it reads the packages and deployments of oaas-rs' Package Manager, and never writes.

  --etcd URL               one member, as http://HOST:PORT or https://HOST:PORT
  --prefix PREFIX          upstream's ETCD_KEY_PREFIX (default /oaas/pm)
  --user NAME              a user who may read the keys below the prefix
  --password-file FILE     that user's password (default: the variable ETCD_PASSWORD)
  --cacert FILE            the CA of the server (default: the CAs that Node trusts)
  --cert FILE, --key FILE  a client certificate and its key
  --timeout-seconds N      the time for the whole read, 1 to 3600 (default 60)
  --raw                    print the packages in upstream's format, to edit and convert as a FILE
`;

async function main(args: readonly string[]): Promise<number> {
  if (args.length === 0 || args.includes("--help") || args.includes("-h")) {
    process.stdout.write(HELP);
    return args.length === 0 ? 2 : 0;
  }
  const options = { ...ETCD_FLAGS, raw: { type: "boolean" } } as const;
  const { values, positionals } = parseArgs({ args: [...args], options, allowPositionals: true });
  const [flag] = Object.keys(values);
  if (flag === undefined) return convertFiles(positionals);
  if (values.etcd === undefined) throw new Error(`--${flag}: needs --etcd`);
  if (positionals.length > 0) throw new Error("give files or --etcd, not both");
  return convertEtcd(values, values.raw === true);
}

async function convertEtcd(flags: EtcdFlags, isRaw: boolean): Promise<number> {
  const settings = await readEtcdSettings(flags, process.env);
  const { revision, records } = await readEtcd(settings);
  const report = isRaw ? rawReportOf(records) : convertedReportOf(records, await loadSpecSchema());
  const summary = `read ${records.length} keys below ${settings.prefix}/ at revision ${revision}`;
  for (const line of [summary, ...report.notes]) process.stderr.write(`${line}\n`);
  process.stdout.write(report.documents.join("---\n"));
  return report.isRefused ? 1 : 0;
}

async function convertFiles(files: readonly string[]): Promise<number> {
  let failed = false;
  const documents: string[] = [];
  for (const file of files) {
    const { objects, warnings, refusals } = convert(await readText(file));
    for (const note of warnings) tell(file, "warning", note);
    for (const note of refusals) tell(file, "refused", note);
    failed ||= refusals.length > 0;
    for (const object of objects) {
      const invalid = invalidOf(object);
      tellOfObject(object, "not supported yet", unservedOf(object));
      tellOfObject(object, "refused", invalid);
      failed ||= invalid.length > 0;
    }
    documents.push(...objects.map(kubectlYaml));
  }
  if (failed) return 1;
  process.stdout.write(documents.join("---\n"));
  return 0;
}

function tell(file: string, what: string, note: Note): void {
  const path = note.path === "" ? "" : `${note.path}: `;
  process.stderr.write(`${file}:${note.line}: ${what}: ${path}${note.message}\n`);
}

/** Prints notes about a converted object. Their paths refer to that object. */
function tellOfObject(
  object: Conversion["objects"][number],
  what: string,
  lines: readonly string[],
): void {
  const about = `${object.kind} ${object.metadata.name ?? ""}`;
  for (const line of lines) process.stderr.write(`${about}: ${what}: ${line}\n`);
}

try {
  // npm runs scripts in the folder of package.json, and names the caller's folder in INIT_CWD.
  process.chdir(process.env["INIT_CWD"] ?? process.cwd());
  process.exitCode = await main(process.argv.slice(2));
} catch (cause: unknown) {
  const message = cause instanceof Error ? cause.message : String(cause);
  // etcd3 never closes the connection of a login, so a stalled one would keep the process alive.
  process.stderr.write(`error: ${message}\n`, () => process.exit(1));
}
