// Tables. Each renders one page of rows, so the size of the document does not grow with the data.
import { Button, Group, Table, TextInput } from "@mantine/core";
import { useState, type ReactNode } from "react";

import { setQuery, useRoute } from "../client/use-route.ts";
import { ABSENT } from "../model/values.ts";
import { Note, Section } from "./layout.tsx";

/** Rows of one page. */
export const PAGE_ROWS = 50;

/** A heading, and the cell of a row. */
export type Column<Row> = readonly [heading: string, cell: (row: Row) => ReactNode];

interface RowsProps<Row> {
  readonly title: string;
  readonly rows: readonly Row[];
  readonly columns: readonly Column<Row>[];
  /** A stable key, which keeps the focus on a row when rows move. Default: the row's index. */
  readonly rowKey?: (row: Row) => string;
  readonly empty?: string;
}

/** A table of all given rows. */
export function Rows<Row>({
  title,
  rows,
  columns,
  rowKey,
  empty = "None.",
}: RowsProps<Row>): ReactNode {
  if (rows.length === 0) return <Note>{empty}</Note>;
  return (
    <Table.ScrollContainer minWidth={columns.length * 90} type="native">
      <Table aria-label={title} highlightOnHover className="rows">
        <Table.Thead>
          <Table.Tr>
            {columns.map(([heading], i) => (
              <th key={i} scope="col">
                {heading}
              </th>
            ))}
          </Table.Tr>
        </Table.Thead>
        <Table.Tbody>
          {rows.map((row, index) => (
            <Table.Tr key={rowKey?.(row) ?? index}>
              {columns.map(([, cell], i) => (
                <td key={i}>{cell(row) ?? ABSENT}</td>
              ))}
            </Table.Tr>
          ))}
        </Table.Tbody>
      </Table>
    </Table.ScrollContainer>
  );
}

/** The position in a listing. */
export interface Paging<Cursor> {
  /** The cursors of all pages after the first, up to the shown one. */
  readonly trail: readonly Cursor[];
  readonly setTrail: (trail: readonly Cursor[]) => void;
}

/** Starts at the first page, and returns to it when `selection` changes. */
export function usePaging<Cursor>(selection: string): Paging<Cursor> {
  const [state, setState] = useState<{ selection: string; trail: readonly Cursor[] }>();
  if (state !== undefined && state.selection !== selection) setState(undefined);
  return {
    trail: state?.selection === selection ? state.trail : [],
    setTrail: (trail) => setState({ selection, trail }),
  };
}

interface PagerProps<Cursor> extends Paging<Cursor> {
  readonly next: Cursor | undefined;
  readonly label?: string;
}

/** Previous and Next. Neither is `disabled`, which would take the keyboard's focus away. */
export function Pager<Cursor>({ trail, setTrail, next, label }: PagerProps<Cursor>): ReactNode {
  if (trail.length === 0 && next === undefined) return null;
  const button = (text: string, to: readonly Cursor[] | false): ReactNode => (
    <Button
      variant="default"
      size="xs"
      aria-disabled={!to}
      data-disabled={!to}
      onClick={() => to && setTrail(to)}
    >
      {text}
    </Button>
  );
  return (
    <Group justify="end" gap="xs">
      <Note>{label ?? `Page ${trail.length + 1}`}</Note>
      {button("Previous", trail.length > 0 && trail.slice(0, -1))}
      {button("Next", next !== undefined && [...trail, next])}
    </Group>
  );
}

interface ListProps<Row> extends RowsProps<Row> {
  /**
   * Adds a filter over this text, which is kept in the address. Only one list per page may use it.
   */
  readonly textOf?: (row: Row) => string;
}

/** A section with a paged table of rows that are all in memory. */
export function List<Row>({ textOf, ...table }: ListProps<Row>): ReactNode {
  const { filter = "" } = useRoute().query;
  const paging = usePaging<number>(filter);
  const words = filter.toLowerCase().split(" ");
  const rows = table.rows.filter(
    (row) => !textOf || !filter || words.every((word) => textOf(row).toLowerCase().includes(word)),
  );
  const trail = paging.trail.filter((first) => first < rows.length);
  const start = trail.at(-1) ?? 0;
  const end = Math.min(start + PAGE_ROWS, rows.length);
  const actions = (
    <Group>
      {textOf && table.rows.length > 0 && (
        <TextInput
          type="search"
          size="xs"
          w={220}
          aria-label="Filter"
          placeholder="Filter (press /)"
          value={filter}
          onChange={({ target }) => setQuery({ filter: target.value })}
        />
      )}
      <Pager
        {...paging}
        trail={trail}
        next={end < rows.length ? end : undefined}
        label={`${start + 1}–${end} of ${rows.length.toLocaleString("en")}`}
      />
    </Group>
  );
  return (
    <Section title={table.title} actions={actions}>
      {rows.length === 0 && table.rows.length > 0 ? (
        <Note>No row matches the filter.</Note>
      ) : (
        <Rows {...table} rows={rows.slice(start, end)} />
      )}
    </Section>
  );
}
