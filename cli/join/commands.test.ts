import { afterEach, expect, it, jest } from "@jest/globals";
import { Command } from "commander";
import { parseAllDocuments } from "yaml";

import { addJoinCommand } from "./commands.ts";

const HUB = "11111111-0000-0000-0000-000000000000";
const SITE = "22222222-0000-0000-0000-000000000000";

interface Manifest {
  readonly kind: string;
  readonly metadata: {
    readonly name: string;
    readonly namespace?: string;
    readonly labels?: Readonly<Record<string, string>>;
  };
}

afterEach(() => {
  jest.restoreAllMocks();
});

/** Returns the output of `oaas join edge` with these flags. */
async function join(flags: string): Promise<string> {
  const write = jest.spyOn(process.stdout, "write").mockClear().mockReturnValue(true);
  const program = new Command().exitOverride();
  addJoinCommand(program);
  await program.parseAsync(`join edge --peer-address=e:1 ${flags}`.split(" "), { from: "user" });
  return write.mock.calls.map(([text]) => String(text)).join("");
}

function objectsOf(text: string): readonly Manifest[] {
  return parseAllDocuments(text).map((one) => one.toJS() as Manifest);
}

it("pins the hub's Environment to the site's cluster", async () => {
  const text = await join(`-n shop --hub=${HUB} --site=${SITE} --print=hub`);
  expect(objectsOf(text)).toMatchObject([
    { kind: "Environment", metadata: { annotations: { "oaas.io/cluster-uid": SITE } } },
  ]);
});

it.each([
  [`--hub=${HUB}`, "the UID of the cluster that joins"],
  [`--hub=${HUB} --site=${HUB}`, "the same cluster"],
])("refuses %s", async (flags, want) => {
  await expect(join(`-n shop --print=hub ${flags}`)).rejects.toThrow(want);
});

it.each([
  ["the same join", `-n team -n shop --hub=${HUB}`, []],
  ["fewer namespaces", `-n shop --hub=${HUB}`, ["Role team/oaas-hub", "RoleBinding team/oaas-hub"]],
  [
    "another hub",
    `-n shop --hub=${HUB.replaceAll("1", "3")}`,
    [
      "ServiceAccount oaas-system/oaas-hub-11111111",
      "Secret oaas-system/oaas-hub-11111111",
      "Role team/oaas-hub",
      "RoleBinding team/oaas-hub",
    ],
  ],
])(
  "after %s, the printed command selects exactly what is left over",
  async (_what, flags, want) => {
    const first = await join(`-n shop -n team --hub=${HUB} --site=${SITE} --print=site`);
    const second = await join(`${flags} --site=${SITE} --print=site`);
    const applied = new Map(
      [...objectsOf(first), ...objectsOf(second)].map(({ kind, metadata }) => [
        `${kind} ${metadata.namespace ?? ""}/${metadata.name}`,
        metadata.labels?.["oaas.io/join"],
      ]),
    );
    const [, kept] = /-l 'oaas.io\/join,oaas.io\/join!=(\w+)'/.exec(second) ?? [];
    const pruned = [...applied].filter(([, label]) => label !== undefined && label !== kept);
    expect(pruned.map(([name]) => name)).toEqual(want);
  },
);
