/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the timer heap against a linear search, with random insertions, updates and removals. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include "base/heap.h"
#include "base/loop.h"

#define TIMERS         200
#define STEPS          20000
#define DEADLINE_RANGE 500 /* Small enough that some deadlines are equal. */

static struct monotime earliest_of(const struct loop_timer *timers)
{
    struct monotime earliest = MONOTIME_NEVER;

    for (size_t i = 0; i < TIMERS; i++)
        if (timers[i].heap_index != HEAP_INDEX_NONE && timers[i].deadline.ns < earliest.ns)
            earliest = timers[i].deadline;
    return earliest;
}

static void earliest_deadline_is_always_first(void **unused)
{
    struct loop_timer timers[TIMERS];
    struct heap_entry entries[TIMERS];
    struct heap heap = {.entries = entries, .capacity = TIMERS};

    (void)unused;
    srand(1);
    for (size_t i = 0; i < TIMERS; i++)
        loop_timer_init(&timers[i], "any", NULL, NULL);
    for (size_t step = 0; step < STEPS; step++) {
        struct loop_timer *timer = &timers[rand() % TIMERS];

        if (rand() % 4 == 0 && timer->heap_index != HEAP_INDEX_NONE) {
            heap_remove(&heap, timer);
        } else {
            timer->deadline = (struct monotime){rand() % DEADLINE_RANGE};
            heap_insert_or_update(&heap, timer);
        }
        const struct loop_timer *first = heap_peek_earliest(&heap);
        assert_int_equal(first ? first->deadline.ns : MONOTIME_NEVER.ns, earliest_of(timers).ns);
    }
    assert_true(heap.count > 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(earliest_deadline_is_always_first),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
