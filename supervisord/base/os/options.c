/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/os/options.h"

#include <getopt.h>
#include <stdio.h>

enum long_option {
    OPTION_LOG_LEVEL = 256,
};

static void print_help(const char *program, const char *description)
{
    printf("usage: %s [--log-level err|warning|info|debug]\n"
           "\n"
           "%s\n"
           "\n"
           "      --log-level LEVEL  lowest severity to log, default info\n"
           "  -h, --help             print this help\n"
           "  -V, --version          print the version\n",
           program, description);
}

static int parse_log_level(const char *program, enum log_level *ret_level)
{
    if (log_level_parse(optarg, ret_level) == 0)
        return 0;
    fprintf(stderr, "%s: --log-level is \"%s\", must be err, warning, info or debug\n", program,
            optarg);
    return OPTIONS_USAGE_ERROR;
}

int options_parse(int argc, char **argv, const char *program, const char *description,
                  enum log_level *ret_level)
{
    static const struct option long_options[] = {
        {"log-level", required_argument, NULL, OPTION_LOG_LEVEL},
        {"help", no_argument, NULL, 'h'},
        {"version", no_argument, NULL, 'V'},
        {NULL, 0, NULL, 0},
    };
    int option, r = 0;

    *ret_level = LOG_LEVEL_INFO;
    while (r == 0 && (option = getopt_long(argc, argv, "hV", long_options, NULL)) != -1) {
        if (option == OPTION_LOG_LEVEL) {
            r = parse_log_level(program, ret_level);
        } else if (option == 'h') {
            print_help(program, description);
            return OPTIONS_EXIT_SUCCESSFULLY;
        } else if (option == 'V') {
            printf("%s %s\n", program, REGHA_VERSION);
            return OPTIONS_EXIT_SUCCESSFULLY;
        } else {
            r = OPTIONS_USAGE_ERROR;
        }
    }
    if (r == 0 && optind < argc) {
        fprintf(stderr, "%s: unexpected argument \"%s\"\n", program, argv[optind]);
        r = OPTIONS_USAGE_ERROR;
    }
    if (r != 0)
        fprintf(stderr, "%s: see %s --help\n", program, program);
    return r;
}
