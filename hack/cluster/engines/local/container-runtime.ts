// Asks a node's containerd what its kubelet will ask first, and gives up on: it answers other calls
// before it takes pods.
import { Client, credentials } from "@grpc/grpc-js";

const METHOD = "/runtime.v1.RuntimeService/Version";
const DEADLINE_MS = 5_000;

/** Why containerd at this socket takes no pods yet; undefined once it does. */
export async function runtimeRefusal(socket: string): Promise<string | undefined> {
  const client = new Client(`unix://${socket}`, credentials.createInsecure());
  const asIs = (bytes: Buffer): Buffer => bytes;
  const deadline = Date.now() + DEADLINE_MS;
  try {
    return await new Promise((resolve) => {
      client.makeUnaryRequest(METHOD, asIs, asIs, Buffer.alloc(0), { deadline }, (error) => {
        resolve(error === null ? undefined : error.details);
      });
    });
  } finally {
    client.close();
  }
}
