/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/os/options.h"

#include <assert.h>
#include <getopt.h>
#include <stdio.h>
#include <string.h>

#include "base/os/version.h"
#include "base/strbuf.h"

#define FIRST_LONG_ONLY_CODE 256

int options_report_error(const char *program, const char *format, ...)
{
    va_list arguments;

    fprintf(stderr, "%s: ", program);
    va_start(arguments, format);
    vfprintf(stderr, format, arguments);
    va_end(arguments);
    fprintf(stderr, "; see %s --help\n", program);
    return OPTIONS_USAGE_ERROR;
}

static int store_option(const char *program, const struct options_entry *entry)
{
    if (entry->flag)
        *entry->flag = true;
    else if (entry->mode)
        *entry->mode = entry->mode_value;
    else if (entry->value)
        *entry->value = optarg;
    else if (*entry->count < entry->size)
        entry->list[(*entry->count)++] = optarg;
    else
        return options_report_error(program, "--%s is given more than %zu times", entry->name,
                                    entry->size);
    return 0;
}

int options_read(int argc, char **argv, const struct options_table *table)
{
    struct option options[OPTIONS_ENTRIES_MAX + 3] = {{"help", .val = 'h'},
                                                      {"version", .val = 'V'}};
    struct option *const own_options = options + 2;
    char letters[2 * OPTIONS_ENTRIES_MAX + sizeof("+hV")];
    struct strbuf buf = strbuf_from_buffer(letters, sizeof(letters));
    int code, r = 0;

    strbuf_add(&buf, table->operands == OPTIONS_OPERANDS_END_OPTIONS ? "+hV" : "hV");
    for (int i = 0; table->entries[i].name; i++) {
        const struct options_entry *entry = &table->entries[i];

        assert(i < OPTIONS_ENTRIES_MAX);
        own_options[i] = (struct option){
            entry->name, entry->flag || entry->mode ? no_argument : required_argument, NULL,
            entry->letter ? entry->letter : FIRST_LONG_ONLY_CODE + i};
        if (entry->letter)
            strbuf_format(&buf, "%c%s", entry->letter, own_options[i].has_arg ? ":" : "");
    }
    while (r == 0 && (code = getopt_long(argc, argv, letters, options, NULL)) != -1) {
        size_t i = 0;

        if (code == '?')
            return options_report_error(table->program, "unknown option or missing value");
        if (code == 'h')
            fputs(table->help, stdout);
        if (code == 'h' && table->write_more_help)
            table->write_more_help(stdout);
        if (code == 'V')
            printf("%s %s\n", table->program, version_get());
        if (code == 'h' || code == 'V')
            return OPTIONS_EXIT_SUCCESSFULLY;
        while (own_options[i].val != code)
            i++;
        r = store_option(table->program, &table->entries[i]);
    }
    if (r == 0 && optind < argc && table->operands == OPTIONS_NO_OPERANDS)
        return options_report_error(table->program, "unexpected argument \"%s\"", argv[optind]);
    return r;
}

int options_parse_log_level(const char *program, const char *text, enum log_level *ret_level)
{
    *ret_level = LOG_LEVEL_INFO;
    if (!text || log_level_parse(text, ret_level) == 0)
        return 0;
    return options_report_error(program,
                                "--log-level is \"%s\", must be err, warning, info or debug", text);
}

int options_parse(int argc, char **argv, const char *program, const char *description,
                  enum log_level *ret_level)
{
    const char *level = NULL;
    const struct options_entry entries[] = {{"log-level", .value = &level}, {.name = NULL}};
    char help[1024];

    strbuf_format_message(help, sizeof(help),
                          "usage: %s [--log-level err|warning|info|debug]\n"
                          "\n"
                          "%s\n"
                          "\n"
                          "      --log-level LEVEL  lowest severity to log, default info\n"
                          "  -h, --help             print this help\n"
                          "  -V, --version          print the version\n",
                          program, description);
    const int r =
        options_read(argc, argv, &(struct options_table){program, help, .entries = entries});
    return r != 0 ? r : options_parse_log_level(program, level, ret_level);
}
