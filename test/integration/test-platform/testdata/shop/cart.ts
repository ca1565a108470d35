import { spawn } from "node:child_process";

import { method, OaaSObject } from "oaas";

import { variableOf } from "./variables.ts";

export default class Cart extends OaaSObject {
  items: string[] = [];
  note: string | null = null;

  @method()
  add(sku: string) {
    console.log(`adding ${sku}`);
    return this.items.push(sku);
  }

  @method({ readonly: true })
  who() {
    return { id: this.caller?.id, claims: this.caller?.claims };
  }

  @method({ readonly: true })
  variable(name: string) {
    return variableOf(name);
  }

  @method({ readonly: true })
  startProgram() {
    spawn(process.execPath, ["-e", "setInterval(() => {}, 1000)"], { stdio: "ignore" }).unref();
  }

  @method({ http: ["POST"], stateless: true })
  async hook(request: Request) {
    return new Response(`got ${await request.text()}`, { status: 202 });
  }
}
