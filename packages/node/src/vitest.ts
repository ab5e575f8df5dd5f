// A Vitest setup file that adds the path of a recording to each failed test's error.

import { beforeEach } from "vitest";
import { trackVitest } from "./hooks";

trackVitest(beforeEach);
