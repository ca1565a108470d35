// Checks that a node's containerd is ready for the kubelet. containerd answers other calls before
// it accepts pods, so this makes the kubelet's first call, on whose failure the kubelet gives up.
import { Client, credentials } from "@grpc/grpc-js";

const METHOD = "/runtime.v1.RuntimeService/Version";
const DEADLINE_MS = 5_000;

/** Returns why containerd at this socket cannot run pods yet, or undefined once it can. */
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
