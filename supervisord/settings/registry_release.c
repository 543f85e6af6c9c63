/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/registry_release.h"

#include <fcntl.h>
#include <link.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/macro.h"

#define SECTION       ".go.buildinfo"
#define SECTIONS_MAX  256
#define SECTION_BYTES 65536 /* what is behind it is of no interest */

static bool read_at(int fd, void *bytes, size_t length_bytes, uint64_t offset)
{
    return offset <= INT64_MAX &&
           pread(fd, bytes, length_bytes, (off_t)offset) == (ssize_t)length_bytes;
}

static bool has_name(int fd, const ElfW(Shdr) * names, const ElfW(Shdr) * section)
{
    char name[sizeof(SECTION)];

    return read_at(fd, name, sizeof(name), (uint64_t)names->sh_offset + section->sh_name) &&
           memcmp(name, SECTION, sizeof(name)) == 0;
}

static bool find_section(int fd, ElfW(Shdr) * ret_section)
{
    ElfW(Ehdr) head;
    ElfW(Shdr) names;

    if (!read_at(fd, &head, sizeof(head), 0) || memcmp(head.e_ident, ELFMAG, SELFMAG) != 0 ||
        head.e_shentsize != sizeof(names) || head.e_shnum > SECTIONS_MAX ||
        !read_at(fd, &names, sizeof(names),
                 head.e_shoff + (uint64_t)head.e_shstrndx * sizeof(names)))
        return false;
    for (uint64_t at = 0; at < head.e_shnum; at++)
        if (read_at(fd, ret_section, sizeof(*ret_section), head.e_shoff + at * sizeof(names)) &&
            has_name(fd, &names, ret_section))
            return true;
    return false;
}

int registry_release_of(const char *path)
{
    static const struct {
        const char *package;
        int release;
    } packages[] = {{"path\tgithub.com/docker/distribution/", 2},
                    {"path\tgithub.com/distribution/distribution/v3/", 3}};
    char bytes[SECTION_BYTES];
    ElfW(Shdr) section;

    CLEANUP(cleanup_close)
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
    if (fd < 0 || !find_section(fd, &section))
        return 0;
    const size_t size = MIN(section.sh_size, sizeof(bytes));
    if (!read_at(fd, bytes, size, section.sh_offset))
        return 0;
    for (size_t at = 0; at < ARRAY_SIZE(packages); at++)
        if (memmem(bytes, size, packages[at].package, strlen(packages[at].package)))
            return packages[at].release;
    return 0;
}

bool registry_release_has_driver(const char *path, const char *driver)
{
    char package[64];
    struct stat stat;

    CLEANUP(cleanup_close)
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
    if (fd < 0 || fstat(fd, &stat) < 0 || !S_ISREG(stat.st_mode) || stat.st_size == 0)
        return true;
    const size_t size_bytes = (size_t)stat.st_size;
    void *const bytes = mmap(NULL, size_bytes, PROT_READ, MAP_PRIVATE, fd, 0);
    if (bytes == MAP_FAILED)
        return true;
    /* The names of its functions begin so; s3 and s3aws are both of s3-aws. */
    const int length = snprintf(package, sizeof(package), "registry/storage/driver/%s",
                                strncmp(driver, "s3", 2) == 0 ? "s3-aws" : driver);
    const bool has_driver = memmem(bytes, size_bytes, package, (size_t)length) != NULL;
    (void)munmap(bytes, size_bytes);
    return has_driver;
}
