export default {
  test: {
    // Adds the path of a recording to each failed test.
    setupFiles: ["kafka-terrarium/vitest"],
    // The client's retries and polls take real time.
    testTimeout: 30_000,
  },
};
