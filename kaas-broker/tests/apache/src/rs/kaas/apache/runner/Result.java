package rs.kaas.apache.runner;

/** The outcome of one test method, over all of its variants. */
record Result(Outcome outcome, String test, long seconds, String detail) {
    enum Outcome {
        PASSED,
        /** The test passed only because the wording of error messages was ignored. */
        REWORDED,
        FAILED,
        /** Kafka has disabled the test, or it passed without a broker. It is not counted. */
        IGNORED,
    }

    static Result parse(String line) {
        String[] fields = line.split("\t", 4);
        return new Result(Outcome.valueOf(fields[0]), fields[1], Long.parseLong(fields[2]), fields[3]);
    }

    String line() {
        return outcome + "\t" + test + "\t" + seconds + "\t" + detail.replaceAll("[\\s\\p{Cntrl}]+", " ");
    }
}
