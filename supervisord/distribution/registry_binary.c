/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/distribution/registry_binary.h"

#include <fcntl.h>
#include <link.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/macro.h"
#include "base/strbuf.h"

#define BUILDINFO_SECTION ".go.buildinfo"
#define ELF_SECTIONS_MAX  256
/* Only this much of the Go build information in the ELF file is read. */
#define BUILDINFO_READ_BYTES_MAX 65536

#define MAIN_PACKAGE_OF_2 "path\tgithub.com/docker/distribution/"
#define MAIN_PACKAGE_OF_3 "path\tgithub.com/distribution/distribution/v3/"

static bool read_at_offset(int fd, void *bytes, size_t length_bytes, uint64_t offset)
{
    return offset <= INT64_MAX &&
           pread(fd, bytes, length_bytes, (off_t)offset) == (ssize_t)length_bytes;
}

static bool is_buildinfo_section(int fd, const ElfW(Shdr) * section_name_table,
                                 const ElfW(Shdr) * section)
{
    char name[sizeof(BUILDINFO_SECTION)];

    return read_at_offset(fd, name, sizeof(name),
                          (uint64_t)section_name_table->sh_offset + section->sh_name) &&
           memcmp(name, BUILDINFO_SECTION, sizeof(name)) == 0;
}

static bool find_buildinfo_section(int fd, ElfW(Shdr) * ret_section)
{
    ElfW(Ehdr) elf_header;
    ElfW(Shdr) section_name_table;

    if (!read_at_offset(fd, &elf_header, sizeof(elf_header), 0) ||
        memcmp(elf_header.e_ident, ELFMAG, SELFMAG) != 0 ||
        elf_header.e_shentsize != sizeof(section_name_table) ||
        elf_header.e_shnum > ELF_SECTIONS_MAX ||
        !read_at_offset(fd, &section_name_table, sizeof(section_name_table),
                        elf_header.e_shoff +
                            (uint64_t)elf_header.e_shstrndx * sizeof(section_name_table)))
        return false;
    for (uint64_t i = 0; i < elf_header.e_shnum; i++)
        if (read_at_offset(fd, ret_section, sizeof(*ret_section),
                           elf_header.e_shoff + i * sizeof(section_name_table)) &&
            is_buildinfo_section(fd, &section_name_table, ret_section))
            return true;
    return false;
}

static bool has_build_information(const char *path, const char *text)
{
    char bytes[BUILDINFO_READ_BYTES_MAX];
    ElfW(Shdr) section;

    CLEANUP(cleanup_close)
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
    if (fd < 0 || !find_buildinfo_section(fd, &section))
        return false;
    const size_t size = MIN(section.sh_size, sizeof(bytes));
    return read_at_offset(fd, bytes, size, section.sh_offset) &&
           memmem(bytes, size, text, strlen(text));
}

int registry_binary_detect_major_version(const char *path)
{
    if (has_build_information(path, MAIN_PACKAGE_OF_2))
        return 2;
    return has_build_information(path, MAIN_PACKAGE_OF_3) ? 3 : 0;
}

bool registry_binary_queues_uploads(const char *path)
{
    return has_build_information(path, MAIN_PACKAGE_OF_3 "cmd/regha-registry\n");
}

bool registry_binary_has_storage_driver(const char *path, const char *driver)
{
    char package[64];
    struct stat file_status;

    CLEANUP(cleanup_close)
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
    if (fd < 0 || fstat(fd, &file_status) < 0 || !S_ISREG(file_status.st_mode) ||
        file_status.st_size == 0)
        return true;
    const size_t size_bytes = (size_t)file_status.st_size;
    void *const bytes = mmap(NULL, size_bytes, PROT_READ, MAP_PRIVATE, fd, 0);
    if (bytes == MAP_FAILED)
        return true;
    /*
     * If the binary includes the storage driver, its symbol names contain the driver's Go package
     * path. The package s3-aws provides both s3 and s3aws.
     */
    const bool has_driver =
        strbuf_format_exact(package, sizeof(package), "registry/storage/driver/%s",
                            string_has_prefix(driver, "s3") ? "s3-aws" : driver) == 0 &&
        memmem(bytes, size_bytes, package, strlen(package));
    (void)munmap(bytes, size_bytes);
    return has_driver;
}
