// How each service is started and recognised as ready.
import type { ServiceName } from "./model.ts";

/** Where a started program listens and keeps its data. */
export interface Seat {
  /** The loopback address to listen on. */
  readonly host: string;
  /** The service's `portCount` ports. The first is its main port. */
  readonly ports: readonly number[];
  /** An empty folder of its own. */
  readonly folder: string;
}

/** Describes how to run one service. */
export interface ServiceRecipe {
  readonly portCount: number;
  /** Arguments of the program. `configPath` holds the text of `config`, if there is one. */
  readonly programArguments: (seat: Seat, configPath: string) => readonly string[];
  readonly config: string;
  /** Answers 200 over HTTP when the service is ready. */
  readonly readyPath: string;
  readonly urlOf: (host: string, port: number) => string;
}

function httpUrl(host: string, port: number): string {
  return `http://${host}:${port}`;
}

function etcdArguments({ host, ports, folder }: Seat): readonly string[] {
  const [client = 0, peer = 0] = ports;
  return [
    "--name=test",
    `--data-dir=${folder}/data`,
    `--listen-client-urls=http://${host}:${client}`,
    `--advertise-client-urls=http://${host}:${client}`,
    `--listen-peer-urls=http://${host}:${peer}`,
    `--initial-advertise-peer-urls=http://${host}:${peer}`,
    `--initial-cluster=test=http://${host}:${peer}`,
    "--unsafe-no-fsync",
    "--log-level=warn",
  ];
}

/** The recipe of each service. */
export const RECIPES: Readonly<Record<ServiceName, ServiceRecipe>> = {
  etcd: {
    portCount: 2,
    programArguments: etcdArguments,
    config: "",
    readyPath: "/readyz",
    urlOf: httpUrl,
  },
  prometheus: {
    portCount: 1,
    programArguments: ({ host, ports, folder }, configPath) => [
      `--config.file=${configPath}`,
      `--storage.tsdb.path=${folder}/data`,
      `--web.listen-address=${host}:${ports[0] ?? 0}`,
      "--log.level=warn",
    ],
    config: "global: { scrape_interval: 1s }\nscrape_configs: []\n",
    readyPath: "/-/ready",
    urlOf: httpUrl,
  },
};
