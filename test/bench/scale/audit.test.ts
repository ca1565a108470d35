import { describe, expect, it } from "@jest/globals";

import { Audit } from "./audit.ts";
import { Faults, Ledger } from "./ledger.ts";
import { seedRecords, type SeedRecord } from "./seed.ts";

const POPULATION = { objects: 20, expired: 0 };
/** Two alarms, their two index entries, and then the objects. */
const RECORDS = [...seedRecords(POPULATION, 1_000)];

function faultsOf(
  records: readonly SeedRecord[],
  population = POPULATION,
  ledger = new Ledger(20),
) {
  const faults = new Faults();
  const audit = new Audit(population, ledger, faults);
  for (const record of records) audit.take(record);
  audit.finish();
  return faults.examples;
}

describe("the audit", () => {
  it("accepts the generated records", () => {
    expect(faultsOf(RECORDS)).toEqual([]);
  });

  it.each([
    [1, "o-000000010: the alarm"],
    [2, "o-000000000: the alarm's index entry"],
    [7, "o-000000003: the object"],
  ])("finds that record %i is missing or repeated", (at, subject) => {
    expect(faultsOf(RECORDS.toSpliced(at, 1))).toEqual([`${subject} is missing`]);
    expect(faultsOf([...RECORDS, ...RECORDS.slice(at, at + 1)])).toEqual([
      `${subject} exists twice`,
    ]);
  });

  it("finds an object with the content of another", () => {
    const value = RECORDS[6]?.value ?? new Uint8Array(0);
    const changed = RECORDS.map((record, at) => (at === 7 ? { key: record.key, value } : record));
    expect(faultsOf(changed)).toEqual(["o-000000003 has another text"]);
  });

  it("finds an object that should have expired", () => {
    expect(faultsOf(RECORDS, { objects: 20, expired: 1 })).toEqual([
      "o-000000000 should not exist",
    ]);
  });

  it("finds an acknowledged call that is not stored", () => {
    const ledger = new Ledger(20);
    ledger.begin(2);
    ledger.acknowledge(2, 1, new Faults());
    expect(faultsOf(RECORDS, POPULATION, ledger)).toEqual([
      "lost write: object 12 counts 0, not 1",
    ]);
  });
});

describe("the ledger", () => {
  it.each([
    [[1, 2, 3], []],
    [[1, 1, 2], ["lost write: object 10 counts 1, not 2"]],
    [[1, 3, 4], ["repeated write: object 10 counts 3, not 2"]],
    [[Number.NaN], ["lost write: object 10 counts NaN, not 1"]],
  ])("judges the answers %j", (answers, wanted) => {
    const [ledger, faults] = [new Ledger(20), new Faults()];
    for (const answer of answers) {
      ledger.begin(0);
      ledger.acknowledge(0, answer, faults);
    }
    expect(faults.examples).toEqual(wanted);
  });

  it.each([0, 1])("accepts %i for a call without an answer, and then only that value", (value) => {
    const [ledger, faults] = [new Ledger(20), new Faults()];
    ledger.begin(0);
    ledger.observe(10, value, faults);
    expect(faults.count).toBe(0);
    ledger.observe(10, 1 - value, faults);
    expect(faults.count).toBe(1);
  });

  it("expects 0 of the objects between the called ones", () => {
    const [ledger, faults] = [new Ledger(1_000_000), new Faults()];
    expect(ledger.objectAt(ledger.size - 1)).toBeLessThan(1_000_000);
    ledger.begin(0);
    ledger.observe(ledger.objectAt(0) + 1, 1, faults);
    expect(faults.examples).toEqual(["repeated write: object 500001 counts 1, not 0"]);
  });
});
