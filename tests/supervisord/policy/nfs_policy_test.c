/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests which nodes serve and whether gc may run. Each node is a letter: safe NFS mount (s),
 * default options (d), default options and sole server (D), nolock (n), local directory (l), older
 * release (o), or safe NFS mount with a disabled probe (u).
 */
#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#include "base/macro.h"
#include "supervisord/policy/nfs_policy.h"

#define NODES_MAX 4

static struct nfs_policy_report make_report(char letter)
{
    return (struct nfs_policy_report){.is_checked = !strchr("ou", letter),
                                      .is_nfs = !strchr("ol", letter),
                                      .faults =
                                          (strchr("dD", letter) ? NFS_FAULT_CACHED_LOOKUPS : 0) |
                                          (letter == 'n' ? NFS_FAULT_NOLOCK : 0),
                                      .is_sole_server = letter == 'D'};
}

static void node_with_stale_cache_never_serves_beside_another(void **state)
{
    static const struct {
        const char *nodes, *before, *after; /* A node serves (+), is on trial (t) or rests (-). */
    } rows[] = {
        {"sss", "+++", "+++"}, {"snl", "+++", "+++"}, {"ooo", "+++", "+++"}, {"sds", "+++", "+-+"},
        {"sds", "-+-", "-+-"}, {"Dsd", "+++", "-+-"}, {"ddd", "+++", "--+"}, {"dDd", "+++", "-+-"},
        {"dDd", "+-+", "--+"}, {"DDd", "+++", "-+-"}, {"doo", "+++", "+--"}, {"doo", "-++", "-++"},
        {"dl", "++", "+-"},    {"dso", "+++", "-+-"}, {"dd", "--", "--"},    {"sd", "t+", "-+"},
        {"dD", "+t", "+-"},
    };

    (void)state;
    for (size_t row = 0; row < ARRAY_SIZE(rows); row++) {
        const size_t count = strlen(rows[row].nodes);
        struct nfs_policy_node nodes[NODES_MAX];
        char after[NODES_MAX + 1] = "";

        for (size_t i = 0; i < count; i++)
            nodes[i] = (struct nfs_policy_node){(uint32_t)(count - i), rows[row].before[i] != '-',
                                                rows[row].before[i] == 't',
                                                make_report(rows[row].nodes[i])};
        nfs_policy_restrict_serving(nodes, count);
        for (size_t i = 0; i < count; i++)
            after[i] = nodes[i].is_serving ? '+' : '-';
        if (strcmp(after, rows[row].after) != 0)
            fail_msg("%s %s: %s", rows[row].nodes, rows[row].before, after);
    }
}

static void gc_needs_safe_options_on_every_node(void **state)
{
    static const struct {
        const char *nodes;
        int blocker;
    } rows[] = {{"", -1},   {"sss", -1}, {"sls", -1}, {"loo", -1}, {"d", 0},  {"ssd", 2},
                {"lns", 1}, {"sos", 1},  {"ols", 0},  {"su", 1},   {"osd", 2}};

    (void)state;
    for (size_t row = 0; row < ARRAY_SIZE(rows); row++) {
        const size_t count = strlen(rows[row].nodes);
        struct nfs_policy_report reports[NODES_MAX] = {{0}};

        for (size_t i = 0; i < count; i++)
            reports[i] = make_report(rows[row].nodes[i]);
        if (nfs_policy_find_gc_blocker(reports, count) != rows[row].blocker)
            fail_msg("%s", rows[row].nodes);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(node_with_stale_cache_never_serves_beside_another),
        cmocka_unit_test(gc_needs_safe_options_on_every_node),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
