// The class of the suite, as its author would write it. The package is named "suite".

/** Longer than the default timeout of a call. */
export const LONG_MS = 32_000;

/** The source of the class Probe. */
export const PROBE_SOURCE = `import { method, OaaSError, OaaSObject } from "oaas";

const DEFAULTS = { members: [] as string[] };
const sleep = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));

export default class Probe extends OaaSObject {
  value: unknown = null;
  count = 0;
  created = new Date(0);
  seen = new Set<string>();
  token = crypto.randomUUID();
  settings = DEFAULTS;
  #calls = 0;

  private other(id: string) {
    return this.object(this.ref.cls + "/0/" + id);
  }

  @method() keep(value: unknown) { this.value = value; }
  @method({ readonly: true }) kept() { return this.value; }
  @method({ stateless: true }) echo(value: unknown) { return value; }
  @method() add({ by }: { by: number }) { return (this.count += by); }
  @method() divide() { this.count += 1; return { mean: [0 / 0] }; }
  @method() keepUrl() { this.value = { link: new URL("https://example.com/") }; }
  @method() forget() { delete this.value; }
  @method() calls() { return ++this.#calls; }
  @method() fields() { return [this.token, this.created.getTime(), this.seen.size]; }
  @method() join() { this.settings.members.push(this.ref.id); return this.settings.members; }

  @method() async relay({ to, value }: { to: string; value: unknown }) {
    await this.other(to + "-sent").send("keep", value);
    this.setAlarm("keep", { after: 1 }, value);
    return await this.other(to).invoke("echo", value);
  }

  @method() arm(after: number) {
    this.value = Date.now();
    this.setAlarm("ring", { at: Date.now() + after });
  }
  @method() ring() {
    this.value = [Date.now(), new Date().getTime()].map((now) => now - (this.value as number));
    this.count += 1;
  }

  @method() async close({ tell, fail }: { tell?: string; fail?: boolean }) {
    this.count += 1;
    if (tell !== undefined) await this.other(tell).send("add", { by: 1 });
    this.destroy();
    if (fail) throw new OaaSError("not now");
    return "closed";
  }
  @method() async deleteSelf() {
    this.cancelAlarm("ring");
    await this.object(this.ref).delete();
    return "deleted";
  }

  @method() alarmTo(name: string) { this.count += 1; this.setAlarm(name, { after: 1 }); }
  @method() cancel(name: string) { this.count += 1; this.cancelAlarm(name); }
  @method() sendTo({ ref, name }: { ref: string; name: string }) {
    this.count += 1;
    void this.object(ref).send(name, 1);
  }
  @method() sendLate() {
    void sleep(20).then(() => this.other("late").send("keep", 1)).catch((error) => {
      this.log("error", error.message);
    });
  }

  @method() async flood(count: number) {
    for (let i = 0; i < count; i += 1) await this.other("flooded").send("kept");
  }

  @method({ timeout: 100 }) async hang() { this.count += 1; await sleep(1_000); }
  @method({ timeout: 3_600_000 }) async forever() {}
  @method({ timeout: 120_000 }) async slow(ms: number) {
    this.log("info", "long run of " + this.ref.id);
    await sleep(ms);
    return (this.count += 1);
  }
  @method({ timeout: 120_000 }) slowOther({ to, ms }: { to: string; ms: number }) {
    return this.other(to).invoke("slow", ms);
  }
  @method() async overrun(ms: number) {
    this.log("info", "long run of " + this.ref.id);
    await sleep(ms);
  }

  @method() reject() { void Promise.reject(new Error("webhook failed")); }
  @method() throwLater() { setTimeout(() => { throw new Error("timer failed"); }); }
  @method() exit() { setTimeout(() => process.exit(3), 50); }
}
`;
