/* SPDX-License-Identifier: GPL-2.0-or-later */
/* simulator - runs the shared configuration's protocol under faults; see README.md. */
#include <errno.h>
#include <getopt.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include <sodium.h>

#include "tests/supervisord/simulation/counters.h"
#include "tests/supervisord/simulation/scenario.h"
#include "tests/supervisord/simulation/system_calls.h"
#include "tests/supervisord/simulation/trace.h"

/* Saves the coverage, which _exit() would lose. NULL in other builds. */
__attribute__((weak)) void __gcov_dump(void);

#define EXIT_USAGE 2
#define NOBODY     65534

static const char usage[] =
    "usage: simulator [OPTION...]\n"
    "  --seed N         begin with this seed (default 1)\n"
    "  --count N        run this many seeds (default 1)\n"
    "  --changes N      run further seeds until this many changes were acknowledged\n"
    "  --with FAULT     put this fault into every seed's mix\n"
    "  --without FAULT  put this fault into no mix\n"
    "  --only           put only the faults of --with into the mixes\n"
    "  --brief          print no trace of a failing seed\n"
    "  --trace          print the whole trace of each seed\n"
    "  --keep-going     continue after a failing seed; implies --brief\n"
    "  --complete       fail if a fault or a recovery path did not occur\n";

struct options {
    struct sim_scenario scenario;
    uint64_t seed_count, change_count;
    bool is_brief, keeps_going, must_be_complete;
};

static bool parse_number(const char *text, uint64_t *ret_number)
{
    char *end;

    *ret_number = strtoull(text, &end, 10);
    return text[0] >= '0' && text[0] <= '9' && *end == '\0' && *ret_number <= UINT32_MAX;
}

/* Returns the fault's bit, or 0. */
static uint32_t parse_fault(const char *name)
{
    for (enum sim_counter fault = 0; fault < SIM_FAULT_COUNT; fault++)
        if (strcmp(name, sim_counters_get_name(fault)) == 0)
            return 1u << fault;
    fprintf(stderr, "there is no fault \"%s\"; a run lists the names\n", name);
    return 0;
}

static bool parse_option(int option, struct options *options)
{
    struct sim_scenario *scenario = &options->scenario;
    const uint32_t fault = option == 'w' || option == 'o' ? parse_fault(optarg) : 0;

    switch (option) {
    case 's':
        return parse_number(optarg, &scenario->seed);
    case 'n':
        return parse_number(optarg, &options->seed_count);
    case 'c':
        return parse_number(optarg, &options->change_count);
    case 'w':
        scenario->required_faults |= fault;
        return fault != 0;
    case 'o':
        scenario->allowed_faults &= ~fault;
        return fault != 0;
    case 't':
        scenario->first_traced_round = 0;
        return true;
    case 'k':
        return options->is_brief = options->keeps_going = true;
    case 'h':
        fputs(usage, stdout);
        exit(EXIT_SUCCESS);
    case 'b':
        return options->is_brief = true;
    case 'l':
        scenario->allowed_faults = 0;
        return true;
    case 'a':
        return options->must_be_complete = true;
    default:
        return false;
    }
}

static bool parse_options(int argc, char **argv, struct options *options)
{
    static const struct option table[] = {
        {"seed", required_argument, NULL, 's'},    {"count", required_argument, NULL, 'n'},
        {"changes", required_argument, NULL, 'c'}, {"with", required_argument, NULL, 'w'},
        {"without", required_argument, NULL, 'o'}, {"only", no_argument, NULL, 'l'},
        {"brief", no_argument, NULL, 'b'},         {"help", no_argument, NULL, 'h'},
        {"trace", no_argument, NULL, 't'},         {"keep-going", no_argument, NULL, 'k'},
        {"complete", no_argument, NULL, 'a'},      {NULL, 0, NULL, 0}};

    for (int option; (option = getopt_long(argc, argv, "", table, NULL)) != -1;)
        if (!parse_option(option, options))
            return false;
    return optind == argc;
}

/* A process of its own gives each seed a clean state, and makes a crash a result like any other. */
static bool run_seed(struct sim_scenario *scenario)
{
    int status;

    fflush(stdout);
    const pid_t pid = fork();
    if (pid == 0) {
        /* A call that is not simulated must not change the real /etc. This works only for root. */
        if (setuid(NOBODY) < 0 && errno != EPERM && errno != EINVAL)
            abort();
        sim_system_calls_set_simulating(true);
        sim_scenario_run(scenario);
        sim_system_calls_set_simulating(false);
        if (__gcov_dump)
            __gcov_dump();
        fflush(stdout);
        _exit(EXIT_SUCCESS);
    }
    if (pid < 0 || waitpid(pid, &status, 0) < 0) {
        perror("simulator");
        exit(EXIT_FAILURE);
    }
    if (status != 0 && !(WIFEXITED(status) && WEXITSTATUS(status) == SIM_EXIT_VIOLATION))
        printf("violation: crash: wait status %d\n", status);
    return status == 0;
}

static void print_failure(const struct options *options, const char *program)
{
    struct sim_scenario scenario = options->scenario;

    if (!options->is_brief && scenario.first_traced_round == SIM_SCENARIO_NO_TRACE) {
        scenario.first_traced_round = *scenario.round;
        (void)run_seed(&scenario);
    }
    printf("seed %llu failed in round %d: %s --trace --seed %llu",
           (unsigned long long)scenario.seed, *scenario.round, program,
           (unsigned long long)scenario.seed);
    for (enum sim_counter fault = 0; fault < SIM_FAULT_COUNT; fault++) {
        if ((scenario.required_faults >> fault) & 1)
            printf(" --with %s", sim_counters_get_name(fault));
        else if (scenario.allowed_faults != 0 && !((scenario.allowed_faults >> fault) & 1))
            printf(" --without %s", sim_counters_get_name(fault));
    }
    puts(scenario.allowed_faults == 0 ? " --only" : "");
}

int main(int argc, char **argv)
{
    struct options options = {.scenario = {.seed = 1,
                                           .allowed_faults = UINT32_MAX,
                                           .first_traced_round = SIM_SCENARIO_NO_TRACE},
                              .seed_count = 1};
    uint64_t count = 0, failure_count = 0;

    if (!parse_options(argc, argv, &options)) {
        fputs(usage, stderr);
        return EXIT_USAGE;
    }
    options.scenario.round =
        mmap(NULL, sizeof(int), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (options.scenario.round == MAP_FAILED || sodium_init() < 0)
        return EXIT_FAILURE;
    setvbuf(stdout, NULL, _IOLBF, 0); /* A crash must not lose the end of the trace. */
    sim_counters_init();
    for (; count < options.seed_count || sim_counters_get(SIM_CHANGES) < options.change_count;
         count++, options.scenario.seed++) {
        if (run_seed(&options.scenario))
            continue;
        print_failure(&options, argv[0]);
        if (!options.keeps_going)
            return EXIT_FAILURE;
        failure_count++;
    }
    const bool is_complete = sim_counters_print();
    printf("%llu seeds, %llu failed\n", (unsigned long long)count,
           (unsigned long long)failure_count);
    if (options.must_be_complete && !is_complete)
        puts("a fault or a recovery path did not occur");
    return failure_count > 0 || (options.must_be_complete && !is_complete);
}
