export default {
  test: {
    // The client's retries and polls take real time.
    testTimeout: 30_000,
  },
};
