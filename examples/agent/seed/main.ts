// `npm run seed -- URL ID`: fills a conversation up to 50,000 messages. It can be interrupted and
// run again. A cluster needs a token in OAAS_TOKEN.
import { connect } from "oaas/client";

import type Agent from "../agent.ts";

const MESSAGES = 50_000;
const BATCH = 1_000;

const [url, id] = process.argv.slice(2);
if (!url || !id) throw new Error("usage: npm run seed -- URL ID");
const agent = connect({ url, token: process.env.OAAS_TOKEN }).object<Agent>("agent.Agent", id);

for (let size = await agent.size(); size < MESSAGES; size += BATCH) {
  const positions = Array.from({ length: Math.min(BATCH, MESSAGES - size) }, (_, at) => size + at);
  await agent.append(
    positions.map((position) => ({
      role: position % 2 === 0 ? "user" : "assistant",
      text: `note ${position}`,
    })),
  );
}
console.log(`${id} has ${await agent.size()} messages`);
