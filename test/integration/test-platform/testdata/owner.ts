// A test process that starts a platform and never stops it. With "wait", it waits to be killed.
import { startPlatform } from "oaas/testing";

const platform = await startPlatform(JSON.parse(process.argv[2] ?? ""));
await platform.client.object("shop.Cart", "a").startProgram();
console.log("started");
if (process.argv[3] === "wait") process.stdin.resume();
