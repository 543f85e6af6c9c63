/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests what running nft commands logs, and how much memory it keeps. */
#include <malloc.h>
#include <sched.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include <linux/netfilter.h>

#include "base/log.h"
#include "vrrp/net/netlink/nft.h"

#define HOUR_NS      (60 * 60 * NS_PER_S)
#define INVALID_RULE "add rule netdev regha_test none accept"
#define OTHER_TABLES 20

static bool has_own_network;

static int enter_own_network(void **state)
{
    (void)state;
    /* The container may forbid new namespaces. */
    has_own_network = unshare(CLONE_NEWUSER | CLONE_NEWNET) == 0;
    return 0;
}

static int count_error_lines(FILE *log)
{
    char line[512];
    int count = 0;

    rewind(log);
    while (fgets(line, sizeof(line), log) != NULL)
        count += strstr(line, "it is refused reason=") != NULL;
    return count;
}

static void logs_repeated_error_once(void **state)
{
    const struct net_nft_params params = {
        .family = NFPROTO_NETDEV, .table = "regha_test", .rejection_log_message = "it is refused"};
    struct monotime now = monotime_now();
    struct loop *loop;
    struct net_nft *nft;
    struct err err;

    (void)state;
    if (!has_own_network)
        skip();
    FILE *log = tmpfile();
    const int saved_stderr = dup(STDERR_FILENO);
    assert_non_null(log);
    assert_int_equal(loop_new(NS_PER_S, &loop, &err), 0);
    assert_int_equal(net_nft_open(loop, &params, &nft, &err), 0);
    dup2(fileno(log), STDERR_FILENO);
    log_open("test", LOG_LEVEL_INFO);
    for (int hour = 0; hour < 4; hour++, now = monotime_add(now, HOUR_NS))
        assert_int_not_equal(net_nft_run(nft, INVALID_RULE, now), 0);
    const int before = count_error_lines(log);
    net_nft_rearm_rejection_logging(nft);
    assert_int_not_equal(net_nft_run(nft, INVALID_RULE, now), 0);
    const int after = count_error_lines(log);
    dup2(saved_stderr, STDERR_FILENO);
    log_open("test", LOG_LEVEL_INFO);
    assert_int_equal(before, 1);
    assert_int_equal(after, 2);
    close(saved_stderr);
    fclose(log);
    net_nft_close(nft);
    loop_free(loop);
}

static void stop_loop(struct loop_timer *timer, struct monotime now)
{
    (void)now;
    loop_stop(timer->owner, 0);
}

/* The commands seem to have run some seconds ago, so the handle is idle when the loop starts. */
static void run_and_idle(struct loop *loop, struct net_nft *nft, const char *commands)
{
    const struct monotime now = monotime_now();
    struct loop_timer stop_timer;

    assert_int_equal(net_nft_run(nft, commands, monotime_add(now, -5 * NS_PER_S)), 0);
    loop_timer_init(&stop_timer, "stop", stop_loop, loop);
    assert_int_equal(loop_timer_set(loop, &stop_timer, now), 0);
    assert_int_equal(loop_run(loop), 0);
}

/* Returns 0 under AddressSanitizer, which has its own allocator. */
static size_t count_allocated_bytes(void)
{
    const struct mallinfo2 usage = mallinfo2();

    return usage.uordblks + usage.hblkhd;
}

static void idle_owner_keeps_its_table_but_no_cache(void **state)
{
    const struct net_nft_params params = {.family = NFPROTO_INET,
                                          .table = "regha_test",
                                          .has_owner_flag = true,
                                          .rejection_log_message = "it is refused"};
    struct loop *loop;
    struct net_nft *nft;
    struct err err;

    (void)state;
    if (!has_own_network)
        skip();
    assert_int_equal(loop_new(NS_PER_S, &loop, &err), 0);
    assert_int_equal(net_nft_open(loop, &params, &nft, &err), 0);
    run_and_idle(loop, nft,
                 "table inet regha_test { flags owner; set ports { type inet_service; }; }");
    const size_t bytes_before = count_allocated_bytes();

    for (int i = 0; i < OTHER_TABLES; i++) {
        char command[40];

        snprintf(command, sizeof(command), "add table inet other_%d", i);
        assert_true(net_nft_run_once(command));
    }
    run_and_idle(loop, nft, "add element inet regha_test ports { 443 }");
    assert_in_range(count_allocated_bytes(), 0, bytes_before + (256 * 1024));

    assert_int_equal(net_nft_run(nft, "list set inet regha_test ports", monotime_now()), 0);
    assert_non_null(strstr(net_nft_get_output(nft), "443"));
    net_nft_close(nft);
    loop_free(loop);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(logs_repeated_error_once),
        cmocka_unit_test(idle_owner_keeps_its_table_but_no_cache),
    };

    return cmocka_run_group_tests(tests, enter_own_network, NULL);
}
