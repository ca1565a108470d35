// Third-party callers for tests, using Google's gRPC library for Node.
import { Client, credentials, type ChannelOptions } from "@grpc/grpc-js";

/** Returns a client that connects to host:port at its first call. */
export function openGrpcJs(address: string, options: ChannelOptions = {}): Client {
  return new Client(address, credentials.createInsecure(), {
    "grpc.enable_http_proxy": 0,
    "grpc.use_local_subchannel_pool": 1,
    ...options,
  });
}
