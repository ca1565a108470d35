// A stand-in for the calendar. It keeps entries in memory, and logs each change.
import { createServer } from "node:http";
import { text } from "node:stream/consumers";

const entries = new Map<string, string>();

createServer((request, response) => {
  const { method, url = "", headers } = request;
  const answer = (body: string): unknown => {
    if (headers.authorization !== "Bearer demo") return response.writeHead(401).end();
    if (method === "PUT") entries.set(url, body);
    if (method === "DELETE") entries.delete(url);
    if (method !== "GET") console.log(method, url);
    return response.writeHead(entries.has(url) ? 200 : 404).end(entries.get(url));
  };
  text(request).then(answer, console.error);
}).listen(8080);
process.once("SIGTERM", () => process.exit());
