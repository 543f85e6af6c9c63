/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A request for regha-gc waits for the registry's configuration bundle. */
#include "registry-launcher/gc_runner.h"

#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cmocka.h>

#include "registry-launcher/instance_state.h"
#include "registry-launcher/spawn/allowlist.h"

static struct registry_launcher_context context;
static struct registry_instance instance = {.context = &context, .is_configured = true};
static enum registry_bundle_selector_result bundle;
static unsigned start_count;

typeof(registry_supervisor_find_instance) __wrap_registry_supervisor_find_instance;
typeof(registry_bundle_selector_select) __wrap_registry_bundle_selector_select;
typeof(registry_allowlist_lookup) __wrap_registry_allowlist_lookup;

struct registry_instance *
__wrap_registry_supervisor_find_instance(const struct registry_supervisor *supervisor,
                                         const char *name)
{
    (void)supervisor;
    assert_string_equal(name, "main");
    return &instance;
}

enum registry_bundle_selector_result
__wrap_registry_bundle_selector_select(struct registry_bundle_selector *selector,
                                       struct monotime now, char ret_digest[REGISTRY_DIGEST_BYTES])
{
    (void)selector;
    (void)now;
    ret_digest[0] = '\0';
    return bundle;
}

/* The first step of a start. */
int __wrap_registry_allowlist_lookup(const char *path, const char *name, const char *program,
                                     struct registry_allowlist_entry *entry, struct err *err)
{
    (void)path;
    (void)name;
    (void)program;
    (void)entry;
    start_count++;
    return err_set(err, EPERM, "the test starts no process");
}

/* Returns the number of starts if the bundle is in the state `later` after `delay_ns`. */
static unsigned request_early(enum registry_bundle_selector_result later, int64_t delay_ns)
{
    const struct monotime now = {NS_PER_S};
    struct registry_gc_runner runner;
    struct loop *loop;
    struct err err;
    int sockets[2];
    char byte;

    assert_int_equal(loop_new(NS_PER_S, &loop, &err), 0);
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, sockets), 0);
    registry_gc_runner_init(&runner, loop, NULL);
    start_count = 0;
    bundle = REGISTRY_BUNDLE_NOT_ON_DISK_YET;
    registry_gc_runner_start(&runner, "main", sockets[0], now);
    assert_int_equal(read(sockets[1], &byte, 1), -1);

    bundle = later;
    runner.retry_timer.handler(&runner.retry_timer, monotime_add(now, delay_ns));
    assert_int_equal(read(sockets[1], &byte, 1), 0);

    close(sockets[1]);
    registry_gc_runner_fini(&runner);
    loop_free(loop);
    return start_count;
}

static void test_starts_when_the_bundle_is_ready(void **state)
{
    (void)state;
    assert_int_equal(request_early(REGISTRY_BUNDLE_READY, NS_PER_S), 1);
}

static void test_gives_up_without_a_bundle(void **state)
{
    (void)state;
    assert_int_equal(request_early(REGISTRY_BUNDLE_WRITE_FAILED, NS_PER_S), 0);
    assert_int_equal(request_early(REGISTRY_BUNDLE_NOT_ON_DISK_YET, NS_PER_MINUTE), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_starts_when_the_bundle_is_ready),
        cmocka_unit_test(test_gives_up_without_a_bundle),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
