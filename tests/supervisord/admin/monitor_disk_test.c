/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the disk test beside a process that is named like Garage and has its own root directory. */
#include <fcntl.h>
#include <sched.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/macro.h"
#include "supervisord/tools/admin/monitor/disk.h"
#include "supervisord/tools/admin/monitor/test_file.h"

#define SERVER_UID 65534
#define TEST_FILE  "regha-disk/.regha-disk-test"

/* A copy of meta/.regha-disk-test in n1.tar.xz. */
#define KEPT_RECORD "../../kept/98571cfe/store/disk-record"

/* Reports on its standard input that it is ready, and runs until that socket is closed. */
static int act_as_server(void)
{
    char byte = 0;

    if (prctl(PR_SET_NAME, "garage") < 0 || chroot(".") < 0 || setuid(SERVER_UID) < 0 ||
        write(STDIN_FILENO, &byte, 1) < 0)
        return EXIT_FAILURE;
    return read(STDIN_FILENO, &byte, 1) < 0 ? EXIT_FAILURE : EXIT_SUCCESS;
}

static int run_disk_test_beside_server(void)
{
    int sockets[2], status;
    const struct admin_monitor_disk_task task = {.allocates = true};
    struct admin_monitor_disk_result result;
    char byte;

    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, sockets), 0);
    const pid_t server = fork();
    if (server == 0) {
        dup2(sockets[1], STDIN_FILENO);
        _exit(execl("/proc/self/exe", "garage", "-c", "/garage.toml", "server", NULL));
    }
    close(sockets[1]);
    assert_int_equal(read(sockets[0], &byte, 1), 1);
    const pid_t tester = fork();
    if (tester == 0)
        _exit((int)admin_monitor_disk_test(&task, &result));
    assert_int_equal(waitpid(tester, &status, 0), tester);
    close(sockets[0]);
    assert_int_equal(waitpid(server, NULL, 0), server);
    assert_true(WIFEXITED(status));
    return WEXITSTATUS(status);
}

static void test_the_record_of_an_earlier_release_is_read(void **unused)
{
    const struct garage_monitor_peers peers = {.is_known = false};
    const int fd = open(KEPT_RECORD, O_RDONLY | O_CLOEXEC);
    struct admin_record record;

    (void)unused;
    assert_int_equal(admin_test_file_read(AT_FDCWD, fd, peers, &record), 0);
    close(fd);
    assert_int_equal(record.sequence, 7);
    assert_int_equal(record.transaction_id, 1929);
    assert_int_equal(record.work.scan, REPLICA_SCAN_NONE);
    assert_true(record.was_stopped_cleanly && record.work.needs_rescan);
    assert_false(record.has_crashed || record.was_restored || record.is_new_server ||
                 record.work.is_stale);
}

static void test_links_stay_within_the_servers_root_and_files(void **unused)
{
    char root[] = "/tmp/regha-disk-XXXXXX";
    const char *const paths[] = {TEST_FILE, "other", "regha-disk", "meta", "garage.toml", root};
    struct stat status;

    (void)unused;
    /* Servers of other network namespaces are not found. */
    if (geteuid() != 0 || unshare(CLONE_NEWNET) < 0)
        skip();
    assert_non_null(mkdtemp(root));
    assert_int_equal(chdir(root), 0);
    assert_int_equal(chmod(".", 0755), 0);
    assert_int_equal(mkdir("regha-disk", 0700), 0);
    assert_int_equal(chown("regha-disk", SERVER_UID, 0), 0);
    assert_int_equal(symlink("/regha-disk", "meta"), 0);
    const int fd = creat("garage.toml", 0600);
    assert_true(dprintf(fd, "replication_factor = 3\nmetadata_dir = '/meta'\n") > 0);
    close(fd);

    assert_int_equal(run_disk_test_beside_server(), REPLICA_TEST_PASSED);
    assert_int_equal(stat(TEST_FILE, &status), 0);
    assert_int_equal(status.st_uid, SERVER_UID);
    assert_int_equal(link(TEST_FILE, "other"), 0);
    assert_int_equal(run_disk_test_beside_server(), REPLICA_TEST_IMPOSSIBLE);
    for (size_t i = 0; i < ARRAY_SIZE(paths); i++)
        assert_int_equal(remove(paths[i]), 0);
}

static void test_a_disk_gets_no_number_before_its_server_has_started(void **unused)
{
    char directory[] = "/tmp/regha-disk-XXXXXX";
    const struct garage_monitor_peers peers = {.is_known = true, .highest_sequence = 7};
    struct admin_record record;

    (void)unused;
    assert_non_null(mkdtemp(directory));
    assert_int_equal(chdir(directory), 0);
    const int fd = admin_test_file_open(AT_FDCWD);
    assert_int_equal(admin_test_file_read(AT_FDCWD, fd, peers, &record), 0);
    admin_record_note_start(&record);
    assert_true(record.is_new_server);

    close(creat("db.sqlite", 0600));
    assert_int_equal(admin_test_file_read(AT_FDCWD, fd, peers, &record), 0);
    assert_int_equal(record.sequence, 7);
    close(fd);
    assert_int_equal(remove("db.sqlite"), 0);
    assert_int_equal(remove(".regha-disk-test"), 0);
    assert_int_equal(remove(directory), 0);
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_the_record_of_an_earlier_release_is_read), /* Before any chdir(). */
        cmocka_unit_test(test_links_stay_within_the_servers_root_and_files),
        cmocka_unit_test(test_a_disk_gets_no_number_before_its_server_has_started),
    };

    (void)argv;
    if (argc > 1)
        _exit(act_as_server());
    return cmocka_run_group_tests(tests, NULL, NULL);
}
