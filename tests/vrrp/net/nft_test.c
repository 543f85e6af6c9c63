/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests that a repeated nftables error is logged only once, until a command succeeds. */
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
    if (unshare(CLONE_NEWUSER | CLONE_NEWNET) < 0)
        skip(); /* The container may forbid new namespaces. */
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

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(logs_repeated_error_once)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
