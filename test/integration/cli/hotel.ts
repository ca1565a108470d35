// `oaas dev` with a class that has an index and a workflow, for tests of the tools that show them.
import { rm } from "node:fs/promises";
import { join } from "node:path";

import { freePort } from "#test/support/free-ports.ts";
import { OaasDev } from "#test/support/oaas-dev.ts";
import { connect, start } from "#workloads/sdk/client/index.ts";

import { link, makeFolder, ROOT, writeFiles } from "./project-folder.ts";

const SOURCE = `import { index, method, OaaSObject, remote, sleep, until } from "oaas";
export default class Booking extends OaaSObject {
  static indexes = { byNights: index("state", "nights") };
  state = "unpaid";
  nights = 0;
  guest = "";
  @method() put(fields: object) { Object.assign(this, fields); }
  @method() async remind(rooms: number[]) {
    for (const room of rooms) await this.object(this.ref).send("mail", room);
  }
  @method() mail(room: number) { throw new Error(room ? "no mailbox in room " + room : "<b>down"); }
  @method({ readonly: true }) isPaid() { return this.state === "paid"; }
  @method({ workflow: true }) async book() {
    await until("payment", remote<Booking>(this.ref).isPaid, { after: 3 * 864e5 });
    await sleep("stay", { after: 7 * 864e5 });
  }
  @method({ workflow: true }) async refer(id: string) {
    await remote<Booking>("hotel.Booking", id).book();
  }
  @method({ workflow: true }) async tour(ids: string[]) {
    const stays = ids.map((id) => remote<Booking>("hotel.Booking", id).refer(id + "-guest"));
    await Promise.race([Promise.all(stays), sleep("offer", { after: 5 * 864e5 })]);
  }
}
`;

/** The bookings by their id. The order of their nights differs from that of their ids. */
const BOOKINGS = {
  anna: { state: "unpaid", nights: 10, guest: "<b>Anna</b>" },
  ben: { state: "unpaid", nights: 2, guest: "Ben" },
  cleo: { state: "paid", nights: 5, guest: "Cleo" },
};

/** A running project. */
export interface Hotel {
  readonly folder: string;
  /** Makes a dead letter for each room. That of room 0 has another error than the rest. */
  remind(rooms: readonly number[]): Promise<unknown>;
  /** Starts a workflow with a deadline and two children, each of which has a child. */
  tour(id: string): Promise<unknown>;
  stop(): Promise<void>;
}

/** Stores the bookings, and starts workflows: anna waits for a payment, cleo sleeps, ben calls. */
export async function startHotel(): Promise<Hotel> {
  const folder = await makeFolder();
  await link(folder, ".bin/oaas", join(ROOT, "bin/oaas.mjs"));
  await writeFiles(folder, { "package.json": '{"name":"hotel"}', "booking.ts": SOURCE });
  const port = await freePort();
  const dev = new OaasDev(folder, port);
  await dev.prints("console: ");
  const client = connect({ url: `http://127.0.0.1:${port}` });
  type Booking = Record<"put" | "book" | "refer" | "remind" | "tour", (argument?: unknown) => void>;
  const bookingOf = (id: string) => client.object<Booking>("hotel.Booking", id);
  for (const [id, fields] of Object.entries(BOOKINGS)) await bookingOf(id).put(fields);
  for (const id of ["anna", "cleo"]) await start(bookingOf(id)).book();
  await start(bookingOf("ben")).refer("dora");
  const stop = async (): Promise<void> => {
    await dev.stop();
    await rm(folder, { recursive: true });
  };
  const tour = (id: string): Promise<unknown> => start(bookingOf(id)).tour([`${id}-1`, `${id}-2`]);
  return { folder, stop, tour, remind: (rooms) => bookingOf("anna").remind(rooms) };
}
