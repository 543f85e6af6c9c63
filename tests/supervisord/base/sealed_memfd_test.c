/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/ipc/sealed_memfd.h"

#include <errno.h>
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/macro.h"

#define ALL_SEALS   (F_SEAL_SEAL | F_SEAL_SHRINK | F_SEAL_GROW | F_SEAL_WRITE)
#define NOEXEC_SEAL 0x0008U /* MFD_NOEXEC_SEAL, since Linux 6.3. */

static void sealed_memfd_is_immutable(void **state)
{
    const int fd = sealed_memfd_new("text", 4);
    char text[8];

    (void)state;
    assert_true(sealed_memfd_is_valid(fd, 4));
    assert_false(sealed_memfd_is_valid(fd, 3));
    assert_int_equal(pread(fd, text, sizeof(text), 0), 4);
    assert_memory_equal(text, "text", 4);
    assert_int_equal(pwrite(fd, "x", 1, 0), -1);
    assert_int_equal(ftruncate(fd, 0), -1);
    close(fd);
}

static int make_memfd(unsigned flags, int seals)
{
    const int fd = memfd_create("test", MFD_CLOEXEC | MFD_ALLOW_SEALING | flags);

    if (fd < 0 && errno == EINVAL)
        skip(); /* The kernel is too old for this flag. */
    assert_int_equal(write(fd, "text", 4), 4);
    assert_int_equal(fcntl(fd, F_ADD_SEALS, seals), 0);
    return fd;
}

/* Every memfd has the additional exec seal if vm.memfd_noexec is set. */
static void accepts_additional_seal(void **state)
{
    const int fd = make_memfd(NOEXEC_SEAL, ALL_SEALS);

    (void)state;
    assert_true(fcntl(fd, F_GET_SEALS) > ALL_SEALS);
    assert_true(sealed_memfd_is_valid(fd, 4));
    close(fd);
}

static void each_seal_is_needed(void **state)
{
    static const int seals[] = {F_SEAL_SEAL, F_SEAL_SHRINK, F_SEAL_GROW, F_SEAL_WRITE};

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(seals); i++) {
        const int fd = make_memfd(0, ALL_SEALS & ~seals[i]);

        assert_false(sealed_memfd_is_valid(fd, 4));
        close(fd);
    }
}

static void rejects_empty_and_non_memfd_files(void **state)
{
    const int empty = sealed_memfd_new("", 0), null = open("/dev/null", O_RDONLY | O_CLOEXEC);

    (void)state;
    assert_false(sealed_memfd_is_valid(empty, 0));
    assert_false(sealed_memfd_is_valid(null, 1));
    assert_false(sealed_memfd_is_valid(-1, 1));
    close(empty);
    close(null);
}

/*
 * Kernels before 6.7 require a private mapping. That is the fourth letter of the permissions in
 * /proc/PID/maps; see proc(5).
 */
static void maps_read_only_and_private(void **state)
{
    const int fd = sealed_memfd_new("text", 4);
    char *bytes = sealed_memfd_map(fd, 4);
    char line[512], mode[5] = "";
    FILE *const maps = fopen("/proc/self/maps", "re");

    (void)state;
    assert_non_null(bytes);
    assert_memory_equal(bytes, "text", 4);
    assert_non_null(maps);
    while (strcmp(mode, "") == 0 && fgets(line, sizeof(line), maps))
        if (strtoull(line, NULL, 16) == (uintptr_t)bytes)
            memcpy(mode, strchr(line, ' ') + 1, 4);
    fclose(maps);
    assert_string_equal(mode, "r--p");
    assert_int_equal(munmap(bytes, 4), 0);
    close(fd);
    assert_null(sealed_memfd_map(-1, 4));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(sealed_memfd_is_immutable),
        cmocka_unit_test(accepts_additional_seal),
        cmocka_unit_test(each_seal_is_needed),
        cmocka_unit_test(rejects_empty_and_non_memfd_files),
        cmocka_unit_test(maps_read_only_and_private),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
