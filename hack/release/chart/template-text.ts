// Turns manifests into Helm templates. Objects carry marks where values go, and the marks become
// template code when the object is written as YAML. Unmarked text is output unchanged, including
// `{{`.
import { assert } from "#api/base/index.ts";
import { yamlText } from "#hack/gen/yaml-text.ts";

/** Returns template code that takes whole lines, given the column at which they begin. */
export type Block = (column: number) => string;

/** Builds one template. Marks are placeholders in an object, which `write` replaces with code. */
export class TemplateText {
  readonly #marks: (string | Block)[] = [];

  /** Returns a mark for a scalar or part of one. It is replaced by the value of the expression. */
  value(expression: string): string {
    return this.#add(`{{ ${expression} }}`);
  }

  /** Returns a mark to spread into an object. For an item of a list, use {@link item}. */
  block(code: Block): Readonly<Record<string, null>> {
    return { [this.#add(code)]: null };
  }

  /** Like {@link block}, for an item of a list. */
  item(code: Block): string {
    return this.#add(code);
  }

  /** Entry `key` with the YAML of a value, absent where that is empty. */
  optional(key: string, value: string): Readonly<Record<string, null>> {
    return this.block((column) =>
      [
        `{{- with ${value} }}`,
        `${key}:`,
        `  {{- toYaml . | nindent ${column + 2} }}`,
        "{{- end }}",
      ].join("\n"),
    );
  }

  /** Entry `key` with a text, absent where that is empty. */
  optionalText(key: string, value: string): Readonly<Record<string, null>> {
    return this.block(() => `{{- with ${value} }}\n${key}: {{ . | quote }}\n{{- end }}`);
  }

  /** Entry `key` with a value that may be 0, absent where it is null. */
  unlessNull(key: string, value: string): Readonly<Record<string, null>> {
    return this.block(
      () => `{{- if not (kindIs "invalid" ${value}) }}\n${key}: {{ ${value} }}\n{{- end }}`,
    );
  }

  /** The entries of a map value, except those whose keys are in `own`. */
  entries(value: string, own: object): Readonly<Record<string, null>> {
    const keys = Object.keys(own).map((key) => JSON.stringify(key));
    const others = `omit (${value} | default dict) ${keys.join(" ")}`;
    return this.block(
      (column) => `{{- with ${others} }}\n{{- toYaml . | nindent ${column} }}\n{{- end }}`,
    );
  }

  /** Entry `key` with the YAML of a value. */
  always(key: string, value: string): Readonly<Record<string, null>> {
    return this.block((column) => `${key}:\n  {{- toYaml ${value} | nindent ${column + 2} }}`);
  }

  /** The entries of `object`, present only while `condition` holds. They may contain marks. */
  entriesIf(condition: string, object: object): Readonly<Record<string, null>> {
    return this.block(() => `{{- if ${condition} }}\n${this.write(object)}\n{{- end }}`);
  }

  /** Like {@link entriesIf}, for one item of a list. */
  itemIf(condition: string, item: object): string {
    return this.item(() => `{{- if ${condition} }}\n${this.write([item])}\n{{- end }}`);
  }

  /** The object as template code. */
  write(object: unknown): string {
    const lines = yamlText(object).trimEnd().split("\n");
    return lines.map((line) => this.#line(line)).join("\n");
  }

  /** The object as lines of a block: indented by `column`, the first one as well. */
  writeAt(column: number, object: unknown): string {
    return indent(this.write(object), column);
  }

  #add(code: string | Block): string {
    this.#marks.push(code);
    return `mark-${this.#marks.length - 1}-`;
  }

  #line(line: string): string {
    const [, spaces = "", index] = /^( *)(?:- )?mark-(\d+)-(?:: null)?$/.exec(line) ?? [];
    const code = this.#marks[Number(index)];
    if (typeof code === "function") return indent(code(spaces.length), spaces.length);
    const escaped = line.replaceAll("{{", '{{ "{{" }}');
    return escaped.replaceAll(/mark-(\d+)-/g, (_mark, number: string) => {
      const value = this.#marks[Number(number)];
      assert(typeof value === "string", "a block has its own line");
      return value;
    });
  }
}

/** Indents the lines of code by `column` spaces. Empty lines stay empty. */
function indent(text: string, column: number): string {
  return text.replaceAll(/^(?=.)/gm, " ".repeat(column));
}
