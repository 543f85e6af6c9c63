/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <errno.h>
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>
#include <linux/filter.h>
#include <linux/seccomp.h>

#include "base/macro.h"
#include "supervisord/tools/admin/monitor/space.h"

#define NO_SECCOMP 255

/* Many kernels have no quota support, so a filter supplies the error. Returns the check's errno. */
static int check_while_creation_fails(unsigned error, bool allocates)
{
    struct sock_filter filter[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_openat, 0, 1),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | error),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
    };
    const struct sock_fprog program = {ARRAY_SIZE(filter), filter};
    const pid_t pid = fork();
    int status;

    if (pid == 0) {
        const int directory_fd = open("/tmp", O_PATH | O_CLOEXEC);

        if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) < 0 ||
            prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program) < 0)
            _exit(NO_SECCOMP);
        _exit(-admin_space_check(directory_fd, allocates));
    }
    assert_int_equal(waitpid(pid, &status, 0), pid);
    assert_true(WIFEXITED(status));
    if (WEXITSTATUS(status) == NO_SECCOMP)
        skip();
    return WEXITSTATUS(status);
}

static void test_an_allocation_reveals_a_quota(void **unused)
{
    (void)unused;
    assert_int_equal(check_while_creation_fails(EDQUOT, true), EDQUOT);
    assert_int_equal(check_while_creation_fails(EDQUOT, false), 0);
}

static void test_a_file_system_without_temporary_files_is_not_full(void **unused)
{
    (void)unused;
    assert_int_equal(check_while_creation_fails(EOPNOTSUPP, true), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_an_allocation_reveals_a_quota),
        cmocka_unit_test(test_a_file_system_without_temporary_files_is_not_full),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
