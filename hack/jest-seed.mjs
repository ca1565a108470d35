// Property-based tests draw the same values in every run, unless a test names its own seed.
import { configureGlobal } from "fast-check";

configureGlobal({ seed: 1 });
