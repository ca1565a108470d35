// Components that show stored values, times and usage bars.
import { Anchor, Progress, Text } from "@mantine/core";
import { useForceUpdate, useInterval } from "@mantine/hooks";
import { useState, type ReactNode } from "react";

import { ABSENT, formatBytes, formatRelative, parseLossless } from "../model/values.ts";

const LINE_CHARS = 80;
const PREVIEW_CHARS = 400;

/** Stored text. Long JSON is indented, and long text is cut until the user asks for it. */
export function Value({ text }: { readonly text: string }): ReactNode {
  const [isOpen, setOpen] = useState(false);
  const isLong = text.length > PREVIEW_CHARS;
  const isCut = isLong && !isOpen;
  const json = !isCut && text.length > LINE_CHARS ? parseLossless(text) : undefined;
  const whole = json === undefined ? text : JSON.stringify(json, undefined, 2);
  return (
    <div>
      <pre className="value stored">{isCut ? `${text.slice(0, PREVIEW_CHARS)}…` : whole}</pre>
      {isLong && (
        <Anchor component="button" type="button" size="xs" onClick={() => setOpen(!isOpen)}>
          {isOpen ? "Show less" : `Show all ${text.length.toLocaleString("en")} characters`}
        </Anchor>
      )}
    </div>
  );
}

/** A time relative to now, with the exact time as its tooltip. */
export function When({ time }: { readonly time: string | undefined }): ReactNode {
  useInterval(useForceUpdate(), 5_000, { autoInvoke: true });
  if (time === undefined) return ABSENT;
  return (
    <time dateTime={time} title={time}>
      {formatRelative(time, Date.now())}
    </time>
  );
}

interface MeterProps {
  readonly label: "allocated" | "copied";
  readonly bytes: { readonly used: number; readonly total: number } | undefined;
}

/** A share of bytes, as a bar and as text. */
export function Meter({ label, bytes }: MeterProps): ReactNode {
  if (bytes === undefined) return ABSENT;
  const percent = bytes.total === 0 ? 0 : Math.floor((100 * bytes.used) / bytes.total);
  return (
    <div className="meter">
      <Text size="xs">
        {formatBytes(bytes.used)} of {formatBytes(bytes.total)} {label}
      </Text>
      <Progress
        size="sm"
        aria-label={`Bytes ${label}`}
        value={percent}
        color={label === "allocated" && percent >= 90 ? "red" : "indigo"}
      />
    </div>
  );
}
