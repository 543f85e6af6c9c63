/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests that file_read() returns the whole file or an error message, and never blocks. */
#include <errno.h>
#include <fcntl.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/file.h"
#include "base/os/file_save.h"

#define PATH_BYTES 64

static void assert_read_fails(const char *path, int result, const char *expected_error)
{
    struct file file = {.bytes = NULL};
    struct err err = {""};

    assert_int_equal(file_read(path, 8, &file, &err), result);
    assert_string_equal(err.text, expected_error);
    assert_null(file.bytes);
}

static void write_file(const char *path, const char *text)
{
    FILE *out = fopen(path, "w");

    assert_non_null(out);
    fputs(text, out);
    assert_int_equal(fclose(out), 0);
}

static void test_reads_only_small_regular_files(void **state)
{
    char dir[] = "/tmp/regha-file-XXXXXX", path[PATH_BYTES];
    struct file file;
    struct err err;

    (void)state;
    assert_non_null(mkdtemp(dir));
    snprintf(path, sizeof(path), "%s/file", dir);
    write_file(path, "12345678");
    assert_int_equal(file_read(path, 8, &file, &err), 0);
    assert_int_equal(file.length_bytes, 8);
    assert_string_equal(file.bytes, "12345678");
    file_free(&file);
    file_free(&file);
    write_file(path, "");
    assert_int_equal(file_read(path, 8, &file, &err), 0);
    assert_int_equal(file.length_bytes, 0);
    assert_string_equal(file.bytes, "");
    file_free(&file);
    write_file(path, "123456789");
    assert_read_fails(path, -EFBIG, "has 9 bytes, must have at most 8");
    unlink(path);
    assert_int_equal(mkfifo(path, 0600), 0);
    assert_read_fails(path, -EINVAL, "is a FIFO, must be a file");
    unlink(path);
    assert_read_fails(path, -ENOENT, "cannot be opened: No such file or directory");
    assert_read_fails(dir, -EISDIR, "is a directory, must be a file");
    assert_read_fails("/dev/zero", -EINVAL, "is a device or a socket, must be a file");
    rmdir(dir);
}

static void expect_file(const char *path, const char *text, mode_t mode)
{
    struct file file;
    struct err err;

    assert_int_equal(file_read(path, 8, &file, &err), 0);
    assert_string_equal(file.bytes, text);
    assert_int_equal(file.stat.st_mode & 0777, mode);
    file_free(&file);
}

static void test_replace(void **state)
{
    char directory[] = "/tmp/regha-file-XXXXXX";
    struct file_replace_params target = {.path = "file",
                                         .mode = 0664,
                                         .flags = FILE_REPLACE_FSYNC_FILE |
                                                  FILE_REPLACE_FSYNC_DIRECTORY};
    struct rlimit limit;

    (void)state;
    assert_non_null(mkdtemp(directory));
    assert_int_equal(chdir(directory), 0);
    umask(077);
    write_file("other", "other");
    assert_int_equal(symlink("other", "file.new"), 0);
    assert_int_equal(file_replace(AT_FDCWD, &target, "one", 3), 0);
    expect_file("file", "one", 0600);
    expect_file("other", "other", 0600);
    target.flags = FILE_REPLACE_IGNORE_UMASK;
    assert_int_equal(file_replace(AT_FDCWD, &target, "two", 3), 0);
    expect_file("file", "two", 0664);

    /* The size limit causes a short write, whose cause only the next write reports. */
    signal(SIGXFSZ, SIG_IGN);
    assert_int_equal(getrlimit(RLIMIT_FSIZE, &limit), 0);
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &(struct rlimit){2, limit.rlim_max}), 0);
    const int r = file_replace(AT_FDCWD, &target, "three", 5);
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &limit), 0);
    assert_int_equal(r, -EFBIG);
    expect_file("file", "two", 0664);
    assert_int_equal(unlink("file") | unlink("other"), 0);
    assert_int_equal(rmdir(directory), 0); /* no temporary file is left */
}

static void test_save_creates_directories_only_on_request(void **state)
{
    char directory[] = "/tmp/regha-file-XXXXXX";
    struct err err;

    (void)state;
    assert_non_null(mkdtemp(directory));
    assert_int_equal(chdir(directory), 0);
    assert_int_equal(file_save_text("a/b/file", "one", 0600, FILE_SAVE_DURABLE, &err), -ENOENT);
    assert_string_equal(err.text, "cannot write a/b/file: No such file or directory");
    assert_int_equal(file_save_text("a/b/file", "one", 0600, FILE_SAVE_MAKE_PARENTS, &err), 0);
    expect_file("a/b/file", "one", 0600);
    assert_false(unlink("a/b/file") || rmdir("a/b") || rmdir("a") || rmdir(directory));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_reads_only_small_regular_files), cmocka_unit_test(test_replace),
        cmocka_unit_test(test_save_creates_directories_only_on_request)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
