// The commands that call a gateway: invoke, watch, calls, and object.
import { Option, type Command } from "commander";

import { printable } from "#api/base/index.ts";

import { addEraseCommands } from "./erase-commands.ts";
import { nameOf, OBJECT, print, reading, withTarget, writing } from "./gateway-command.ts";
import { addInspectCommands } from "./inspect-commands.ts";
import { requireObject } from "./object-name.ts";
import type { Listing } from "./objects.ts";
import {
  deleteObject,
  getObject,
  listObjects,
  parseFields,
  renderObject,
  setFields,
  typeChanges,
} from "./objects.ts";
import type { TargetOptions } from "./target.ts";

/** The options that mean nothing over Zenoh, which has neither namespaces nor callers. */
const GATEWAY_OPTIONS = [
  "gateway",
  "cluster",
  "context",
  "namespace",
  "tokenFile",
  "serviceAccount",
  "as",
  "claim",
];

function warn(line: string): void {
  process.stderr.write(`warning: ${printable(line)}\n`);
}

function tellWaiting(key: string): void {
  const rest = `it continues if you stop this command, and --key ${key} waits for it again`;
  process.stderr.write(`waiting: the call is stored and has not ended yet; ${rest}\n`);
}

/** Adds the commands to the program. */
export function addCallCommands(program: Command): void {
  withTarget(
    program
      .command("invoke <object> <method> [payload]")
      .description("calls a method with a JSON payload and prints its answer")
      .addHelpText("after", `\nobject: ${OBJECT}; CLASS alone for a stateless method`),
  )
    .option("--key <text>", "idempotency key: a repeated call with the same key does not run again")
    .addOption(
      new Option(
        "--zenoh <url>",
        "call through the remote API of a Zenoh router, ws or wss",
      ).conflicts(GATEWAY_OPTIONS),
    )
    .action(
      async (
        object: string,
        method: string,
        payload: string | undefined,
        options: TargetOptions & { readonly key?: string; readonly zenoh?: string },
      ) => {
        const name = await nameOf(object);
        if (options.zenoh !== undefined) {
          const { invokeOverZenoh } = await import("./zenoh.ts");
          const call = { name, method, payload: payload ?? "", key: options.key };
          print(await invokeOverZenoh(options.zenoh, call));
          return;
        }
        await writing(options, async (gateway) => {
          print(await gateway.invoke(name, method, payload ?? "", options.key, tellWaiting));
        });
      },
    );
  withTarget(
    program
      .command("watch <object> <method> [payload]")
      .description("prints the result of a readonly method, and a new line whenever it changes")
      .addHelpText("after", `\nobject: ${OBJECT}`),
  ).action(
    async (object: string, method: string, payload: string | undefined, options: TargetOptions) => {
      const name = requireObject(await nameOf(object));
      const { printWatch, parseArgument } = await import("./watch.ts");
      const argument = parseArgument(payload);
      await reading(options, (gateway) => printWatch(gateway, { name, method, argument }, print));
    },
  );
  addObjectCommands(program.command("object").description("reads, writes and deletes objects"));
  addInspectCommands(
    program.command("calls").description("lists, cancels and retries stored calls"),
  );
}

function addObjectCommands(objects: Command): void {
  withTarget(objects.command("get <object>").description("prints the fields as JSON"))
    .addHelpText("after", `\nobject: ${OBJECT}`)
    .action(async (object: string, options: TargetOptions) => {
      const name = requireObject(await nameOf(object));
      await reading(options, async (gateway) => {
        print(renderObject(await getObject(gateway, name, warn)));
      });
    });
  withTarget(
    objects
      .command("set <object> <fields...>")
      .description(
        "writes fields, each as FIELD=VALUE; a value that is not JSON is stored as text",
      ),
  )
    .addHelpText("after", `\nobject: ${OBJECT}`)
    .action(async (object: string, fields: readonly string[], options: TargetOptions) => {
      const name = requireObject(await nameOf(object));
      const values = parseFields(fields);
      await writing(options, async (gateway) => {
        const warnings = await typeChanges(gateway, name, values);
        await setFields(gateway, name, values);
        for (const warning of warnings) warn(warning);
      });
    });
  withTarget(objects.command("delete <object>").description("deletes an object"))
    .addHelpText("after", `\nobject: ${OBJECT}`)
    .action(async (object: string, options: TargetOptions) => {
      const name = requireObject(await nameOf(object));
      await writing(options, (gateway) => deleteObject(gateway, name));
    });
  addEraseCommands(objects);
  withTarget(objects.command("list <class>").description("prints the ids of the objects"))
    .option("--prefix <text>", "list only ids with this prefix", "")
    .option("--index <name>", "list in the order of this index, with the indexed fields")
    .option("--where <json>", 'values or a range for its first fields: {"day":{"lt":"2031"}}')
    .option("--select <fields>", "print these fields instead, separated by commas")
    .option("--reverse", "begin with the highest values of the index")
    .action(async (cls: string, options: TargetOptions & Listing) => {
      const name = await nameOf(cls);
      await reading(options, async (gateway) => {
        for await (const line of listObjects(gateway, name, options)) print(line);
      });
    });
}
