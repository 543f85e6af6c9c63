/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests the state that a killed regha-vrrp leaves for its successor, and which states must not be
 * resumed.
 */
#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "vrrp/state_file.h"

static const struct vrrp_params params = {.interface = "eth0", .vrid = 51, .family = AF_INET};
static const struct monotime now = {1000 * NS_PER_S};

static int setup(void **state)
{
    char *dir = strdup("/tmp/vrrp-states-XXXXXX");

    *state = mkdtemp(dir);
    return *state ? 0 : -1;
}

static int teardown(void **state)
{
    const int r = rmdir(*state);

    free(*state);
    return r;
}

static struct vrrp_state_file open_state_file(const char *dir)
{
    struct vrrp_state_file file;
    struct err err;

    assert_int_equal(vrrp_state_file_open(&file, dir, &params, &err), 0);
    return file;
}

static void test_state_is_fresh_after_quick_restart(void **state)
{
    struct vrrp_state_file file = open_state_file(*state);

    assert_false(vrrp_state_file_has_recent_advert(&file, NS_PER_S, now));
    vrrp_state_file_record_advert(&file, now);
    vrrp_state_file_close(&file, false); /* Simulates a kill: the file is left as it is. */
    file = open_state_file(*state);
    assert_true(vrrp_state_file_has_recent_advert(&file, NS_PER_S, now));
    assert_true(
        vrrp_state_file_has_recent_advert(&file, NS_PER_S, monotime_add(now, NS_PER_S - 1)));
    assert_false(vrrp_state_file_has_recent_advert(&file, NS_PER_S, monotime_add(now, NS_PER_S)));
    vrrp_state_file_close(&file, true);
    file = open_state_file(*state);
    assert_false(vrrp_state_file_has_recent_advert(&file, NS_PER_S, now));
    vrrp_state_file_close(&file, true);
}

/* Writing to a mapped page on a full file system would raise SIGBUS, on every start. */
static void test_survives_full_file_system(void **state)
{
    struct vrrp_state_file file;
    char path[64];
    struct err err;
    int status;

    if (geteuid() != 0)
        skip();
    const pid_t child = fork();
    if (child == 0) {
        if (unshare(CLONE_NEWNS) < 0 || mount("none", "/", NULL, MS_REC | MS_PRIVATE, NULL) < 0 ||
            mount("full", *state, "tmpfs", 0, "size=4096") < 0)
            _exit(1);
        snprintf(path, sizeof(path), "%s/filler", (const char *)*state);
        const int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
        if (posix_fallocate(fd, 0, 4096) != 0)
            _exit(2);
        const int r = vrrp_state_file_open(&file, *state, &params, &err);
        vrrp_state_file_record_advert(&file, now); /* The process continues without the file. */
        _exit(r == -ENOSPC ? 0 : 3);
    }
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_int_equal(status, 0);
}

static void test_does_not_resume_after_resignation(void **state)
{
    struct vrrp_state_file file = open_state_file(*state);

    vrrp_state_file_record_advert(&file, now);
    vrrp_state_file_record_inactive(&file);
    assert_false(vrrp_state_file_has_recent_advert(&file, NS_PER_S, now));
    vrrp_state_file_close(&file, true);
}

static void test_persists_waiting_state(void **state)
{
    struct vrrp_state_file file = open_state_file(*state);

    assert_false(vrrp_state_file_is_waiting_to_join(&file));
    vrrp_state_file_record_waiting_to_join(&file);
    vrrp_state_file_close(&file, false);
    file = open_state_file(*state);
    assert_true(vrrp_state_file_is_waiting_to_join(&file));
    assert_false(vrrp_state_file_has_recent_advert(&file, INT64_MAX, now));
    vrrp_state_file_record_inactive(&file);
    assert_false(vrrp_state_file_is_waiting_to_join(&file));
    vrrp_state_file_close(&file, true);
}

static void test_persists_peer_quirks(void **state)
{
    const struct vrrp_peer_quirks quirks = {.consecutive_rfc9568_checksums = 3,
                                            .omits_link_local_address = true};
    struct vrrp_state_file file = open_state_file(*state);

    assert_false(vrrp_state_file_read_peer_quirks(&file).omits_link_local_address);
    vrrp_state_file_record_peer_quirks(&file, &quirks);
    vrrp_state_file_close(&file, false);
    file = open_state_file(*state);
    assert_int_equal(vrrp_state_file_read_peer_quirks(&file).consecutive_rfc9568_checksums, 3);
    assert_true(vrrp_state_file_read_peer_quirks(&file).omits_link_local_address);
    vrrp_state_file_close(&file, true);
    file = open_state_file(*state);
    assert_int_equal(vrrp_state_file_read_peer_quirks(&file).consecutive_rfc9568_checksums, 0);
    assert_false(vrrp_state_file_read_peer_quirks(&file).omits_link_local_address);
    vrrp_state_file_close(&file, true);
}

/* A file of an older release, which ends before the quirks, can still be resumed. */
static void test_reads_file_of_older_release(void **state)
{
    const struct vrrp_peer_quirks quirks = {.omits_link_local_address = true};
    const off_t old_format_bytes = 8 + 40 + 256 * 8;
    struct vrrp_state_file file = open_state_file(*state);

    vrrp_state_file_record_advert(&file, now);
    vrrp_state_file_record_peer_quirks(&file, &quirks);
    assert_int_equal(truncate(file.path, old_format_bytes), 0);
    vrrp_state_file_close(&file, false);
    file = open_state_file(*state);
    assert_true(vrrp_state_file_has_recent_advert(&file, NS_PER_S, now));
    assert_false(vrrp_state_file_read_peer_quirks(&file).omits_link_local_address);
    vrrp_state_file_close(&file, true);
}

/*
 * The monotonic clock restarts at boot, so a timestamp from another boot or from the future is
 * invalid.
 */
static void test_ignores_state_from_previous_boot(void **state)
{
    struct vrrp_state_file file = open_state_file(*state);
    char path[128];

    vrrp_state_file_record_advert(&file, now);
    assert_false(vrrp_state_file_has_recent_advert(&file, NS_PER_S, monotime_add(now, -1)));
    snprintf(path, sizeof(path), "%s", file.path);
    vrrp_state_file_close(&file, false);

    FILE *stream = fopen(path, "r+b");
    assert_non_null(stream);
    fseek(stream, 8, SEEK_SET); /* The boot ID follows the magic number. */
    fputc('X', stream);
    fclose(stream);
    file = open_state_file(*state);
    assert_false(vrrp_state_file_has_recent_advert(&file, NS_PER_S, now));
    vrrp_state_file_close(&file, true);
}

static void test_ignores_corrupt_file(void **state)
{
    char path[128];
    struct vrrp_state_file file = open_state_file(*state);

    snprintf(path, sizeof(path), "%s", file.path);
    vrrp_state_file_close(&file, true);
    FILE *stream = fopen(path, "wb");
    assert_non_null(stream);
    for (int i = 0; i < 9; i++)
        fputc(0x7f, stream);
    fclose(stream);
    file = open_state_file(*state);
    assert_false(vrrp_state_file_has_recent_advert(&file, INT64_MAX, now));
    vrrp_state_file_close(&file, true);
}

static void test_file_has_mode_0600(void **state)
{
    struct vrrp_state_file file = open_state_file(*state);
    struct stat st;

    assert_int_equal(stat(file.path, &st), 0);
    assert_int_equal(st.st_mode & 0777, 0600);
    vrrp_state_file_close(&file, true);
}

/* All virtual routers of an interface share one file, which is removed with the last router. */
static void test_routers_have_separate_entries(void **state)
{
    struct vrrp_params other_params = params;
    struct vrrp_state_file file = open_state_file(*state), other;
    struct err err;

    other_params.vrid = 52;
    assert_int_equal(vrrp_state_file_open(&other, *state, &other_params, &err), 0);
    assert_string_equal(file.path, other.path);
    vrrp_state_file_record_advert(&file, now);
    assert_false(vrrp_state_file_has_recent_advert(&other, NS_PER_S, now));
    vrrp_state_file_record_advert(&other, now);
    vrrp_state_file_close(&file, true);
    assert_int_equal(access(other.path, F_OK), 0);
    vrrp_state_file_close(&other, false);
    file = open_state_file(*state);
    assert_false(vrrp_state_file_has_recent_advert(&file, NS_PER_S, now));
    vrrp_state_file_close(&file, true);
    assert_int_equal(vrrp_state_file_open(&other, *state, &other_params, &err), 0);
    assert_true(vrrp_state_file_has_recent_advert(&other, NS_PER_S, now));
    vrrp_state_file_close(&other, true);
    assert_int_not_equal(access(other.path, F_OK), 0);
}

/* Without the directory there is no file, but all calls remain safe. */
static void test_works_without_directory(void **state)
{
    struct vrrp_state_file file;
    struct err err;

    (void)state;
    assert_true(vrrp_state_file_open(&file, "/nonexistent", &params, &err) < 0);
    assert_non_null(strstr(err.text, "/nonexistent/eth0-ipv4"));
    vrrp_state_file_record_advert(&file, now);
    vrrp_state_file_record_peer_quirks(
        &file, &(struct vrrp_peer_quirks){.omits_link_local_address = true});
    assert_false(vrrp_state_file_read_peer_quirks(&file).omits_link_local_address);
    assert_false(vrrp_state_file_has_recent_advert(&file, INT64_MAX, now));
    vrrp_state_file_close(&file, true);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_state_is_fresh_after_quick_restart),
        cmocka_unit_test(test_does_not_resume_after_resignation),
        cmocka_unit_test(test_survives_full_file_system),
        cmocka_unit_test(test_persists_waiting_state),
        cmocka_unit_test(test_ignores_state_from_previous_boot),
        cmocka_unit_test(test_ignores_corrupt_file),
        cmocka_unit_test(test_file_has_mode_0600),
        cmocka_unit_test(test_routers_have_separate_entries),
        cmocka_unit_test(test_works_without_directory),
        cmocka_unit_test(test_persists_peer_quirks),
        cmocka_unit_test(test_reads_file_of_older_release),
    };

    return cmocka_run_group_tests(tests, setup, teardown);
}
