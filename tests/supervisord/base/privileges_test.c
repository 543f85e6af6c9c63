/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests which privileges remain after privileges_drop(), in a child process. Needs root. */
#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cap-ng.h>
#include <cmocka.h>

#include "base/os/privileges.h"

/* This user and group exist on every Debian system. */
#define USER  "daemon"
#define GROUP "www-data"

/* The child's credentials after confinement, in memory that is shared with the test. */
struct child_state {
    int result;
    struct err err;
    uid_t uid;
    uid_t saved_uid;
    gid_t gid;
    int group_count;
    gid_t group;
    bool has_required; /* CAP_NET_RAW is effective. */
    bool has_optional; /* CAP_SYS_NICE is effective. */
    bool has_other;    /* CAP_SYS_ADMIN or CAP_SETUID is permitted. */
    bool has_inherited;
    bool has_bounding;
    bool can_return_to_root;
    int no_new_privileges;
    int dumpable;
    rlim_t core_limit;
    mode_t mask;
};

static bool has_capability(capng_type_t set, unsigned capability)
{
    return capng_have_capability(set, capability) == 1;
}

static void read_child_state(struct child_state *child_state)
{
    uid_t effective;
    struct rlimit core_limit;

    getresuid(&child_state->uid, &effective, &child_state->saved_uid);
    child_state->gid = getegid();
    child_state->group_count = getgroups(1, &child_state->group);
    if (capng_get_caps_process() < 0)
        _exit(EXIT_FAILURE);
    child_state->has_required = has_capability(CAPNG_EFFECTIVE, CAP_NET_RAW);
    child_state->has_optional = has_capability(CAPNG_EFFECTIVE, CAP_SYS_NICE);
    child_state->has_other = has_capability(CAPNG_PERMITTED, CAP_SYS_ADMIN) ||
                             has_capability(CAPNG_PERMITTED, CAP_SETUID);
    child_state->has_inherited = has_capability(CAPNG_INHERITABLE, CAP_NET_RAW) ||
                                 has_capability(CAPNG_AMBIENT, CAP_NET_RAW);
    child_state->has_bounding =
        prctl(PR_CAPBSET_READ, CAP_NET_RAW) == 1 || prctl(PR_CAPBSET_READ, CAP_SYS_ADMIN) == 1;
    child_state->no_new_privileges = prctl(PR_GET_NO_NEW_PRIVS, 0, 0, 0, 0);
    child_state->dumpable = prctl(PR_GET_DUMPABLE, 0, 0, 0, 0);
    getrlimit(RLIMIT_CORE, &core_limit);
    child_state->core_limit = core_limit.rlim_max;
    child_state->mask = umask(0);
    child_state->can_return_to_root = setuid(0) == 0;
}

struct scenario {
    void (*prepare)(void); /* Runs in the child before privileges_drop(); may be NULL. */
    struct privileges_params params;
};

/* The child kills itself, so that the test's exit handlers and checks do not run twice. */
static void confine_in_child(const struct scenario *scenario, struct child_state *ret_child_state)
{
    struct child_state *child_state =
        mmap(NULL, sizeof(*child_state), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    assert_true(child_state != MAP_FAILED);
    fflush(NULL);
    const pid_t pid = fork();
    if (pid == 0) {
        if (scenario->prepare != NULL)
            scenario->prepare();
        child_state->result = privileges_drop(&scenario->params, &child_state->err);
        read_child_state(child_state);
        raise(SIGKILL);
    }
    int status;
    assert_int_equal(waitpid(pid, &status, 0), pid);
    assert_true(WIFSIGNALED(status));
    *ret_child_state = *child_state;
    munmap(child_state, sizeof(*child_state));
}

static void skip_unless_root(void)
{
    if (geteuid() != 0) {
        print_message("skipped: needs root\n");
        skip();
    }
}

static void check_confined(const struct child_state *child_state)
{
    uid_t uid;
    gid_t gid;
    struct err err;

    assert_int_equal(privileges_lookup_user(USER, &uid, &gid, &err), 0);
    if (child_state->result != 0)
        fail_msg("refused: %s", child_state->err.text);
    assert_int_equal(child_state->uid, uid);
    assert_int_equal(child_state->saved_uid, uid);
    assert_int_equal(child_state->gid, gid);
    assert_false(child_state->has_other);
    assert_false(child_state->has_inherited);
    assert_false(child_state->can_return_to_root);
    assert_int_equal(child_state->dumpable, 0);
    assert_int_equal(child_state->core_limit, 0);
    assert_int_equal(child_state->mask, 0077);
}

static void root_drops_to_user_with_listed_caps(void **state)
{
    const struct scenario scenario = {
        .params = {.user = USER,
                   .capabilities = {CAP_NET_RAW},
                   .capability_count = 1,
                   .optional_capabilities = {CAP_SYS_NICE},
                   .optional_capability_count = 1,
                   .group = GROUP},
    };
    struct child_state child_state;

    (void)state;
    skip_unless_root();
    confine_in_child(&scenario, &child_state);
    check_confined(&child_state);
    assert_true(child_state.has_required);
    assert_true(child_state.has_optional);
    assert_false(child_state.has_bounding);
    assert_int_equal(child_state.group_count, 1);
    assert_int_equal(child_state.group, getgrnam(GROUP)->gr_gid);
    assert_int_equal(child_state.no_new_privileges, 1);
}

static void drops_all_capabilities_by_default(void **state)
{
    const struct scenario scenario = {.params = {.user = USER}};
    struct child_state child_state;

    (void)state;
    skip_unless_root();
    confine_in_child(&scenario, &child_state);
    check_confined(&child_state);
    assert_false(child_state.has_required);
    assert_false(child_state.has_optional);
    assert_int_equal(child_state.group_count, 0);
}

/* Simulates a start by systemd with User= and AmbientCapabilities=. */
static void simulate_systemd_start(void)
{
    uid_t uid;
    gid_t gid;
    struct err err;

    privileges_lookup_user(USER, &uid, &gid, &err);
    capng_clear(CAPNG_SELECT_ALL);
    capng_update(CAPNG_ADD, CAPNG_EFFECTIVE | CAPNG_PERMITTED | CAPNG_INHERITABLE, CAP_NET_RAW);
    setgroups(0, NULL);
    if (capng_change_id((int)uid, (int)gid, CAPNG_NO_FLAG) < 0)
        _exit(EXIT_FAILURE);
    prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_RAISE, CAP_NET_RAW, 0, 0);
}

static void non_root_keeps_ambient_capabilities(void **state)
{
    const struct scenario scenario = {
        .prepare = simulate_systemd_start,
        .params = {.user = USER,
                   .capabilities = {CAP_NET_RAW},
                   .capability_count = 1,
                   .optional_capabilities = {CAP_SYS_NICE},
                   .optional_capability_count = 1},
    };
    struct child_state child_state;

    (void)state;
    skip_unless_root();
    confine_in_child(&scenario, &child_state);
    check_confined(&child_state);
    assert_true(child_state.has_required);
    assert_false(child_state.has_optional);
    assert_int_equal(child_state.no_new_privileges, 1);
}

static void error_names_missing_capability(void **state)
{
    const struct scenario scenario = {
        .prepare = simulate_systemd_start,
        .params = {.user = USER, .capabilities = {CAP_NET_ADMIN}, .capability_count = 1},
    };
    struct child_state child_state;

    (void)state;
    skip_unless_root();
    confine_in_child(&scenario, &child_state);
    assert_int_equal(child_state.result, -EPERM);
    assert_non_null(strstr(child_state.err.text, "net_admin"));
}

static void error_names_unknown_user_or_group(void **state)
{
    const struct scenario no_user = {.params = {.user = "nobody-has-this-name"}};
    const struct scenario no_group = {.params = {.user = USER, .group = "nobody-has-this-group"}};
    struct child_state child_state;

    (void)state;
    skip_unless_root();
    confine_in_child(&no_user, &child_state);
    assert_int_equal(child_state.result, -ENOENT);
    assert_non_null(strstr(child_state.err.text, "user nobody-has-this-name"));
    confine_in_child(&no_group, &child_state);
    assert_int_equal(child_state.result, -ENOENT);
    assert_non_null(strstr(child_state.err.text, "group nobody-has-this-group"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(root_drops_to_user_with_listed_caps),
        cmocka_unit_test(drops_all_capabilities_by_default),
        cmocka_unit_test(non_root_keeps_ambient_capabilities),
        cmocka_unit_test(error_names_missing_capability),
        cmocka_unit_test(error_names_unknown_user_or_group),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
