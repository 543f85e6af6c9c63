/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * regha-import - converts keepalived.conf files into one regha.conf. reghad --import executes this
 * program; see reghad(8).
 */
#include <getopt.h>
#include <stdlib.h>

#include "base/os/options.h"
#include "base/os/secrets.h"
#include "supervisord/settings/host.h"
#include "supervisord/tools/import/import.h"

static const char usage[] =
    "usage: regha-import [--] [NAME[@ADDRESS]=]FILE ...\n"
    "\nConverts keepalived.conf files, one per node, and prints a regha.conf.\n"
    "Equivalent to reghad --import FILE ...; see reghad(8).\n"
    "\n  -h, --help     print this help\n"
    "  -V, --version  print the version\n";

/*
 * Validates like reghad -t, but without warnings. This machine does not have to be one of the
 * nodes.
 */
static void validate_config(void *owner, const char *text, FILE *out)
{
    struct host *host;
    struct err err;

    (void)owner;
    if (host_new(&host, &err) < 0) {
        fprintf(out, "%s\n", err.text);
        return;
    }
    const struct settings_host_ops host_ops = host_get_callbacks(host);
    settings_validate_text(text, &host_ops, out);
    host_free(host);
}

int main(int argc, char **argv)
{
    if (secrets_init() < 0)
        return EXIT_FAILURE;

    const struct options_table table = {"regha-import", usage,
                                        .operands = OPTIONS_OPERANDS_END_OPTIONS,
                                        .entries = (struct options_entry[]){{.name = NULL}}};
    const int r = options_read(argc, argv, &table);
    struct keepalived_host_ops host = keepalived_host_get_local_ops();
    FILE *streams[2] = {stdout, stderr};

    if (r != 0)
        return r == OPTIONS_EXIT_SUCCESSFULLY ? EXIT_SUCCESS : r;
    host.validate_config = validate_config;
    const int status =
        import_run(&host, (const char *const *)argv + optind, (size_t)(argc - optind), streams);
    return fflush(stdout) == 0 ? status : EXIT_FAILURE;
}
