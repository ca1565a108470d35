#!/usr/bin/env node
import { start } from "./start.mjs";

await start("hack/operator/command", "runOperatorProgram");
