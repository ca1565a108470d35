import type { JobTemplateSpec } from "kubernetes-types/batch/v1.js";

/** @crd {group: "example.com", version: "v1", plural: "tickers", singular: "ticker", scope: "Namespaced"} */
export interface Ticker {
  readonly spec: TickerSpec;
}

export interface TickerSpec {
  readonly jobTemplate: JobTemplateSpec;
}
