// The reference of the trial `streams`: a program that writes each chunk straight to its client, in
// the events of the gateway. Its argument is its port.
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import { json } from "node:stream/consumers";

import { speak, type Speech } from "./speech.ts";

const BACKLOG = 4_096;

async function answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
  const speech = (await json(request)) as Speech;
  response.writeHead(200, { "content-type": "text/event-stream" });
  let id = 0;
  const value = await speak(speech, (chunk) => {
    id += 1;
    const data = JSON.stringify({ step: "model", value: chunk });
    response.write(`event: chunk\nid: ${id}\ndata: ${data}\n\n`);
  });
  response.end(`event: result\ndata: ${JSON.stringify({ value })}\n\n`);
}

createServer((request, response) => void answer(request, response)).listen(
  { port: Number(process.argv[2]), host: "127.0.0.1", backlog: BACKLOG },
  () => console.log("listening"),
);
