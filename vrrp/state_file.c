/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/state_file.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/mman.h>

#include "base/cleanup.h"
#include "base/file.h"
#include "base/strbuf.h"

#define BOOT_ID_BYTES    40
#define VRID_COUNT       256
#define STATE_FILE_MAGIC UINT64_C(0x32616867652d7276) /* Identifies the file and its layout. */

/* Special values of last_advert_ns[]. */
#define ADVERT_TIME_VRID_UNUSED     0
#define ADVERT_TIME_NOT_ACTIVE      (-1)
#define ADVERT_TIME_WAITING_TO_JOIN (-2)

/*
 * The stored form of struct vrrp_peer_quirks. It uses bytes rather than bools, because another
 * regha version may have written any value.
 */
struct stored_peer_quirks {
    uint8_t rfc9568_checksum_streak;
    uint8_t omits_link_local_address;
};

/*
 * Layout of the state file. Later versions only append fields, in which zero means unknown. The
 * magic number therefore stays the same, and a router can resume across an upgrade.
 */
struct vrrp_state_file_content {
    uint64_t magic;
    char boot_id[BOOT_ID_BYTES];
    int64_t last_advert_ns[VRID_COUNT];
    struct stored_peer_quirks quirks[VRID_COUNT];
};

static int64_t *get_advert_time_slot(const struct vrrp_state_file *file)
{
    return &file->mapping->last_advert_ns[file->vrid];
}

static bool are_all_vrids_unused(const struct vrrp_state_file_content *mapping)
{
    for (size_t vrid = 0; vrid < VRID_COUNT; vrid++)
        if (mapping->last_advert_ns[vrid] != ADVERT_TIME_VRID_UNUSED)
            return false;
    return true;
}

int vrrp_state_file_open(struct vrrp_state_file *file, const char *dir,
                         const struct vrrp_params *params, struct err *err)
{
    char boot_id[BOOT_ID_BYTES];

    file->mapping = NULL;
    file->vrid = params->vrid;
    if (strbuf_format_exact(file->path, sizeof(file->path), "%s/%s-ipv%d", dir, params->interface,
                            params->family == AF_INET6 ? 6 : 4) < 0)
        return err_set(err, ENAMETOOLONG, "the path of the state file in %s is too long", dir);
    const int r = file_read_boot_id(boot_id, sizeof(boot_id), err);
    if (r < 0)
        return r;
    CLEANUP(cleanup_close)
    int fd = open(file->path, O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
    if (fd < 0)
        return err_set_from_errno(err, "cannot open %s", file->path);
    /*
     * Allocate the whole file: writing to a mapped page that the file system has no space for
     * raises SIGBUS.
     */
    const int error = posix_fallocate(fd, 0, sizeof(*file->mapping));
    if (error != 0)
        return err_set(err, error, "cannot allocate space in %s: %s", file->path, strerror(error));
    void *mapping = mmap(NULL, sizeof(*file->mapping), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    if (mapping == MAP_FAILED)
        return err_set_from_errno(err, "cannot map %s", file->path);

    file->mapping = mapping;
    if (file->mapping->magic != STATE_FILE_MAGIC ||
        memcmp(file->mapping->boot_id, boot_id, BOOT_ID_BYTES) != 0) {
        memset(file->mapping, 0, sizeof(*file->mapping));
        file->mapping->magic = STATE_FILE_MAGIC;
        memcpy(file->mapping->boot_id, boot_id, BOOT_ID_BYTES);
    }
    if (*get_advert_time_slot(file) == ADVERT_TIME_VRID_UNUSED)
        *get_advert_time_slot(file) = ADVERT_TIME_NOT_ACTIVE;
    return 0;
}

void vrrp_state_file_close(struct vrrp_state_file *file, bool erase_saved_state)
{
    if (!file->mapping)
        return;
    if (erase_saved_state) {
        *get_advert_time_slot(file) = ADVERT_TIME_VRID_UNUSED;
        file->mapping->quirks[file->vrid] = (struct stored_peer_quirks){0};
    }
    /*
     * A failure to delete the file is ignored, because its advert times soon become too old to
     * allow a resume.
     */
    if (erase_saved_state && are_all_vrids_unused(file->mapping))
        (void)unlink(file->path);
    munmap(file->mapping, sizeof(*file->mapping));
    file->mapping = NULL;
}

void vrrp_state_file_record_advert(struct vrrp_state_file *file, struct monotime now)
{
    if (file->mapping)
        *get_advert_time_slot(file) = now.ns;
}

void vrrp_state_file_record_inactive(struct vrrp_state_file *file)
{
    if (file->mapping)
        *get_advert_time_slot(file) = ADVERT_TIME_NOT_ACTIVE;
}

void vrrp_state_file_record_waiting_to_join(struct vrrp_state_file *file)
{
    if (file->mapping)
        *get_advert_time_slot(file) = ADVERT_TIME_WAITING_TO_JOIN;
}

bool vrrp_state_file_is_waiting_to_join(const struct vrrp_state_file *file)
{
    return file->mapping && *get_advert_time_slot(file) == ADVERT_TIME_WAITING_TO_JOIN;
}

void vrrp_state_file_record_peer_quirks(struct vrrp_state_file *file,
                                        const struct vrrp_peer_quirks *quirks)
{
    if (file->mapping)
        file->mapping->quirks[file->vrid] = (struct stored_peer_quirks){
            quirks->consecutive_rfc9568_checksums, quirks->omits_link_local_address};
}

struct vrrp_peer_quirks vrrp_state_file_read_peer_quirks(const struct vrrp_state_file *file)
{
    if (!file->mapping)
        return (struct vrrp_peer_quirks){0};
    const struct stored_peer_quirks *saved_quirks = &file->mapping->quirks[file->vrid];
    return (struct vrrp_peer_quirks){saved_quirks->rfc9568_checksum_streak,
                                     saved_quirks->omits_link_local_address != 0};
}

bool vrrp_state_file_has_recent_advert(const struct vrrp_state_file *file, int64_t max_age_ns,
                                       struct monotime now)
{
    if (!file->mapping || *get_advert_time_slot(file) <= 0)
        return false;
    const int64_t age_ns = now.ns - *get_advert_time_slot(file);
    return age_ns >= 0 && age_ns < max_age_ns;
}
