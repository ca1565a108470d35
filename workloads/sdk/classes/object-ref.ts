// Names one object: class, partition and id.
import { OaaSError } from "./errors.ts";

const PARTITION_MAX = 0xffff_ffff;

/** The name of an object; its text is "class/partition/id". */
export class ObjectRef {
  /** Wire id "package.Class". */
  readonly cls: string;
  /** 0 where the grid finds the partition by the id. */
  readonly partition: number;
  readonly id: string;

  private constructor(cls: string, partition: number, id: string) {
    this.cls = cls;
    this.partition = partition;
    this.id = id;
    Object.freeze(this);
  }

  /** Throws {@link OaaSError} for a part that cannot be one. */
  static from(cls: string, partition: number, id: string): ObjectRef {
    for (const [name, text] of Object.entries({ class: cls, "object id": id })) {
      if (text === "" || text.includes("/")) {
        throw new OaaSError(`${name} ${JSON.stringify(text)}: must not be empty or contain "/"`);
      }
    }
    if (!Number.isInteger(partition) || partition < 0 || partition > PARTITION_MAX) {
      throw new OaaSError(`partition ${partition}: must be a whole number from 0 to 4294967295`);
    }
    return new ObjectRef(cls, partition, id);
  }

  /** Reads "class/partition/id". Throws {@link OaaSError} for anything else. */
  static parse(text: string): ObjectRef {
    const [cls = "", partition = "", id = "", ...rest] = text.split("/");
    if (rest.length > 0 || id === "" || !/^\d{1,10}$/.test(partition)) {
      throw new OaaSError(`${JSON.stringify(text)}: an object is named "class/partition/id"`);
    }
    return ObjectRef.from(cls, Number(partition), id);
  }

  /** Whether both name the same object. */
  equals(other: ObjectRef): boolean {
    return this.toString() === other.toString();
  }

  toString(): string {
    return `${this.cls}/${this.partition}/${this.id}`;
  }

  toJSON(): string {
    return this.toString();
  }
}
