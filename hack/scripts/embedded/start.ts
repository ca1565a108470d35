// `npm start` without a cluster: serves the example shop with `oaas dev`, makes a payment, and
// shows that it survives a kill. The platform stays up until `npm run down`.
import { randomUUID } from "node:crypto";
import { join, relative } from "node:path";

import { devTokenOf } from "#cli/dev/dev-token.ts";
import type { Say } from "#hack/cluster/run.ts";

import { postWhenRouted } from "../start/start-call.ts";
import { pathsOf, ROOT, sendOrder, type Order, type Status } from "./control.ts";
import { launchSupervisor } from "./launch.ts";

const USER = "login:alice";
const ACCOUNT = `/api/class/shop.Account/objects/${USER}/invokes`;
const PAYMENT = '{"cents":500}';

/** A platform that already runs is used again, at its present port. */
export async function startEmbedded(
  { name, port }: { readonly name: string; readonly port?: number },
  say: Say,
): Promise<void> {
  const paths = pathsOf(name);
  const order = async (wanted: Order): Promise<Status> => {
    const status = await sendOrder(paths, wanted);
    if (status === undefined) throw new Error(`the embedded platform has ended; see ${paths.log}`);
    return status;
  };
  say("serving examples/shop and its mock payment provider");
  if ((await sendOrder(paths, "serve")) === undefined) await launchSupervisor(name, port);
  const first = await order("serve");
  const authorization = `Bearer ${devTokenOf(USER, [])}`;
  const show = async (title: string, method: string, body = "", more = {}): Promise<string> => {
    const path = `${ACCOUNT}/${method}`;
    const headers = { authorization, ...more };
    const answer = await postWhenRouted(first.gateway + path, body, { headers });
    console.log(`\n${title}\n  POST ${`${path}  ${body}`.trimEnd()}\n  ${answer}`);
    return answer;
  };
  const key = { "idempotency-key": randomUUID() };
  await show("Alice pays", "pay", PAYMENT, key);
  const before = await show("Her payments", "recent");

  console.log("\nKilling the platform and starting it again");
  await order("kill");
  await order("serve");
  await show("Her client repeats the request with the same idempotency key", "pay", PAYMENT, key);
  const after = await show("Her payments", "recent");
  const last = await order("serve");
  const charges = last.charges - first.charges;
  if (after !== before || charges !== 1) {
    throw new Error(
      `expected the same payments and 1 charge, and found ${charges}; see ${paths.log}`,
    );
  }
  console.log("\nThe payment survived the restart, and the provider charged once.");
  console.log(farewell(name, last).join("\n"));
  say("done");
}

function farewell(name: string, status: Status): readonly string[] {
  const { project, log } = pathsOf(name);
  const invoke = `node ${relative(project, join(ROOT, "bin", "oaas.mjs"))} invoke --as ${USER}`;
  return [
    "",
    `Console: ${status.console ?? "not started; see the log"}`,
    `Gateway: ${status.gateway}`,
    `Log:     ${relative(ROOT, log)}`,
    "",
    "Try next, in this copy of the shop; a saved class is live at once:",
    `  cd ${relative(ROOT, project)}`,
    `  ${invoke} Cart/${USER} add '{"sku":"tea","count":2}'`,
    `  ${invoke} Cart/${USER} checkout`,
    `  ${invoke} Account/${USER} recent`,
    "",
    "To stop it and delete the copy, in the root of the clone:",
    `  npm run down -- --embedded${name === "dev" ? "" : ` --name ${name}`}`,
  ];
}
