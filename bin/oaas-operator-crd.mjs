#!/usr/bin/env node
import { start } from "./start.mjs";

await start("hack/gen/crd-main", "runCrdProgram");
