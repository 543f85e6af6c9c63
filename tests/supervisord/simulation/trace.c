/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/supervisord/simulation/trace.h"

#include <stdarg.h>
#include <string.h>
#include <unistd.h>

#include "supervisord/world/journal.h"
#include "tests/supervisord/replace.h"
#include "tests/supervisord/simulation/scheduler.h"

REPLACE(journal_add);

static bool is_enabled;

void sim_trace_enable(void)
{
    is_enabled = true;
}

bool sim_trace_is_enabled(void)
{
    return is_enabled;
}

__attribute__((format(printf, 3, 0))) static void
print_line(const struct sim_machine *machine, const char *prefix, const char *format, va_list args)
{
    if (!is_enabled)
        return;
    printf("%9.3f %-2s %s", (double)sim_now_ns() / 1e9, machine ? machine->name : "", prefix);
    vprintf(format, args);
    putchar('\n');
}

void sim_trace(const char *format, ...)
{
    va_list args;

    va_start(args, format);
    print_line(sim_current_machine(), "", format, args);
    va_end(args);
}

void sim_trace_at(const struct sim_machine *machine, const char *format, ...)
{
    va_list args;

    va_start(args, format);
    print_line(machine, "", format, args);
    va_end(args);
}

__attribute__((format(printf, 4, 5))) void __wrap_journal_add(struct world *world,
                                                              struct monotime occurred_at,
                                                              const struct journal_entry *entry,
                                                              const char *format, ...)
{
    char prefix[64];
    va_list args;

    (void)world;
    (void)occurred_at;
    if (!is_enabled)
        return;
    snprintf(prefix, sizeof(prefix), "    reghad: %s: ", entry->object_name);
    va_start(args, format);
    print_line(sim_current_machine(), prefix, format, args);
    va_end(args);
}

static ssize_t write_output(void *cookie, const char *bytes, size_t length)
{
    (void)cookie;
    for (size_t start = 0; is_enabled && start < length;) {
        const char *end = memchr(bytes + start, '\n', length - start);
        const size_t line_bytes = end ? (size_t)(end - bytes) - start : length - start;

        sim_trace("  | %.*s", (int)line_bytes, bytes + start);
        start += line_bytes + 1;
    }
    return (ssize_t)length;
}

FILE *sim_trace_stream(void)
{
    static FILE *stream;

    if (!stream) {
        stream = fopencookie(NULL, "w", (cookie_io_functions_t){.write = write_output});
        setvbuf(stream, NULL, _IOLBF, 0);
    }
    return stream;
}

void sim_fail(const char *invariant, const char *format, ...)
{
    va_list args;

    printf("violation: %s: ", invariant);
    va_start(args, format);
    vprintf(format, args);
    va_end(args);
    putchar('\n');
    fflush(stdout);
    _exit(SIM_EXIT_VIOLATION);
}
