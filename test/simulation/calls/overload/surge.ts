// Offers three times the calls that the runner can run, from callers that do not wait for long.
import { machine } from "../machine/globals.ts";
import { connect, type Connection, type Order, type Orders } from "./callers.ts";
import type { Surge } from "./plan.ts";

const COST_MS = 40;
const OVERLOAD = 3;
const SURGE_MS = 9_000;
const PATIENCE_MS = 1_500;
/** A queue needs this long to fill, and to learn that its callers leave. */
const ONSET_MS = 4_500;
const OBJECTS = 100;
const LIGHT_EVERY_MS = 500;

/** Runs the surge, and returns the violations. */
export async function runSurge(plot: Surge, orders: Orders): Promise<readonly string[]> {
  const { kernel } = machine();
  const [heavy, light] = [connect(), connect()];
  // The runner learns from these calls how long a call takes.
  for (let count = 0; count < 10; count += 1)
    await orders.send(heavy, orders.add(0, COST_MS), 9_000);
  const startMs = kernel.nowMs;
  const patienceMs = plot === "hot-object" ? PATIENCE_MS : 2 * PATIENCE_MS;
  const sendHeavy = async (order: Order): Promise<void> => {
    const connection: Connection = plot === "crowd" ? connect() : heavy;
    await orders.send(connection, order, patienceMs);
    if (connection !== heavy) connection.close();
  };
  const objectOf = (): number => (plot === "hot-object" ? 0 : Math.floor(Math.random() * OBJECTS));
  // These come while the last callers of the surge still wait, and are less patient than those.
  const later = Array.from({ length: 4 }, async (_, at) => {
    await kernel.sleep(SURGE_MS + 1_000 + 100 * at);
    const order = orders.add(objectOf(), COST_MS);
    await orders.send(heavy, order, 1_100);
    return order;
  });
  const [heavyCalls, lightCalls] = await Promise.all([
    offer(COST_MS / OVERLOAD, () => orders.add(objectOf(), COST_MS), sendHeavy),
    // In a crowd, a light caller is one of many.
    plot === "crowd"
      ? []
      : offer(
          LIGHT_EVERY_MS,
          () => orders.add(OBJECTS + orders.all.length, 1),
          (order) => orders.send(light, order, PATIENCE_MS),
        ),
  ]);
  const violations: string[] = [];
  const settled = heavyCalls.filter((one) => one.startMs > startMs + ONSET_MS);
  const goodput = (OVERLOAD * settled.filter(isAnswered).length) / settled.length;
  if (goodput < 0.8) violations.push(`goodput: ${goodput.toFixed(2)} of the capacity`);
  const ran = settled.filter(({ runs }) => runs > 0);
  const wasted = ran.filter((one) => !isAnswered(one)).length;
  if (wasted > 0.15 * ran.length) violations.push(`waste: ${wasted} of ${ran.length} runs`);
  const failed = lightCalls.filter((one) => !isAnswered(one)).length;
  if (failed > 0) violations.push(`turns: ${failed} calls of a light caller failed`);
  const [late] = (await Promise.all(later)).filter((one) => !isAnswered(one));
  if (late !== undefined) violations.push(`progress: call ${late.id} after the surge failed`);
  return violations;
}

function isAnswered({ answeredMs }: Order): boolean {
  return answeredMs !== undefined;
}

/** Starts calls at random times, whether earlier ones have ended or not, and waits for all. */
async function offer(
  everyMs: number,
  add: () => Order,
  send: (order: Order) => Promise<unknown>,
): Promise<readonly Order[]> {
  const { kernel } = machine();
  const calls: Promise<Order>[] = [];
  for (const endMs = kernel.nowMs + SURGE_MS; kernel.nowMs < endMs;) {
    const order = add();
    calls.push(send(order).then(() => order));
    await kernel.sleep(kernel.between(0.5, 1.5) * everyMs);
  }
  return await Promise.all(calls);
}
