// Loaded with `--import` into every program of a ProcessNode, in place of a pod's network. The
// program listens on the pod's own loopback address, resolves only the names of its cluster, and
// can connect only to that cluster's addresses. It also ends when the test process is gone.
import dns from "node:dns";
import { readFileSync } from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { isIP, Server, Socket } from "node:net";

/**
 * The addresses that the pods of one cluster can reach. This is the content of the file
 * POD_NETWORK.
 */
export interface PodNetwork {
  /** Addresses that begin with one of these belong to the cluster. */
  readonly prefixes: readonly string[];
  /** Address by name, without `.cluster.local`. */
  readonly names: Readonly<Record<string, string>>;
  /** Maps the `address:port` of each Service to a ready pod. */
  readonly endpoints: Readonly<Record<string, { readonly host: string; readonly port: number }>>;
}

type Method<T> = (this: T, ...args: unknown[]) => T;
interface Target {
  readonly host?: string;
  readonly port?: number | string;
}

const { POD_ADDRESS = "", POD_NETWORK = "" } = process.env;
const parent = process.ppid;
setInterval(() => process.ppid === parent || process.exit(1), 1_000).unref();

function readNetwork(): PodNetwork {
  return JSON.parse(readFileSync(POD_NETWORK, "utf8")) as PodNetwork;
}

function resolve(name: string): string | undefined {
  if (isIP(name) !== 0) return name;
  return name === "localhost"
    ? POD_ADDRESS
    : readNetwork().names[name.replace(/(\.cluster\.local)?\.?$/, "")];
}

function failure(code: string, host: string): Error {
  return Object.assign(new Error(`${code} ${host}`), { code });
}

async function lookup(name: string, { all }: dns.LookupOptions = {}): Promise<unknown> {
  const address = await Promise.resolve(resolve(name));
  if (address === undefined) throw failure("ENOTFOUND", name);
  const found = { address, family: isIP(address) };
  return all === true ? [found] : found;
}

Object.assign(dns.promises, {
  lookup,
  // grpc-js asks for a service config.
  resolveTxt: (name: string) => Promise.reject(failure("ENOTFOUND", name)),
});
Object.assign(dns, {
  lookup: (name: string, ...rest: unknown[]) => {
    const callback = rest.pop() as (...answer: unknown[]) => void;
    const [options] = rest as [dns.LookupOptions | undefined];
    const address = resolve(name);
    if (address === undefined) setImmediate(callback, failure("ENOTFOUND", name));
    else if (options?.all === true) setImmediate(callback, null, [{ address, family: 4 }]);
    else setImmediate(callback, null, address, 4);
  },
});
syncBuiltinESMExports();

const listen = Reflect.get(Server.prototype, "listen") as Method<Server>;
Server.prototype.listen = function (this: Server, ...args: unknown[]): Server {
  const [first] = args;
  const { port } = (typeof first === "object" ? first : { port: first }) as Target;
  if (typeof port !== "number") return listen.apply(this, args);
  const callback = args.find((arg) => typeof arg === "function");
  return listen.call(this, { host: POD_ADDRESS, port }, callback);
};

// The supervisor of a runner binds its socket without `listen`.
process.env["HTTP_HOST"] = POD_ADDRESS;

const connect = Reflect.get(Socket.prototype, "connect") as Method<Socket>;
Socket.prototype.connect = function (this: Socket, ...args: unknown[]): Socket {
  // `net.connect` passes its arguments as one array.
  const [options, callback] = (Array.isArray(args[0]) ? args[0] : args) as [Target, unknown];
  if (typeof options !== "object") throw new Error("a pod connects with an object of options");
  const { host: name = "localhost", port } = options;
  if (port === undefined) return connect.apply(this, args);
  const { prefixes, endpoints } = readNetwork();
  const address = resolve(name);
  const target = endpoints[`${address}:${port}`] ?? { host: address ?? "", port };
  if (prefixes.some((prefix) => target.host.startsWith(prefix))) {
    return connect.call(this, { ...options, ...target }, callback);
  }
  const error = failure(address === undefined ? "ENOTFOUND" : "ENETUNREACH", name);
  const refuse = (_name: string, _options: unknown, done: (error: Error) => void): void =>
    void setImmediate(done, error);
  return connect.call(this, { ...options, host: "unreachable", lookup: refuse }, callback);
};
