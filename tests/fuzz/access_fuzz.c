/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Fuzzes the access records. The input is one datagram, whose records arrive 11 s apart. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "supervisord/policy/access/ledger.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    char *const datagram = strndup((const char *)bytes, size);
    struct access_ledger *const ledger = calloc(1, sizeof(*ledger));
    struct monotime now = {NS_PER_S};
    struct access_record_reader reader = {.rest = NULL};
    struct access_record record;

    assert(datagram && ledger);
    (void)access_record_start_reading(datagram, &reader);
    while (access_record_read(&reader, &record)) {
        now = monotime_add(now, 11 * NS_PER_S);
        access_ledger_add(ledger, record, now);
    }
    for (enum access_alarm alarm = 0; alarm < ACCESS_ALARM_COUNT; alarm++) {
        const struct access_streak *streak;
        const enum access_level level = access_ledger_evaluate(ledger, alarm, now, &streak);

        assert(level != ACCESS_LEVEL_DEGRADED || access_ledger_is_failure_alarm(alarm));
        assert(!streak || !strpbrk(streak->latest.route.repository, " <\"\\"));
    }
    free(ledger);
    free(datagram);
    return 0;
}
