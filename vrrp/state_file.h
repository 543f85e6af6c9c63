/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * state_file - the state that a restarted regha-vrrp needs to resume as Active.
 *
 * For each virtual router it stores the time of the last advert and the compatibility quirks of its
 * peers. The quirks cannot be relearned, because Backups do not advertise.
 *
 * The file is memory-mapped and lives in the runtime directory (a tmpfs), so recording an advert is
 * a plain memory write without a system call or disk I/O. One file serves all virtual routers of an
 * interface and family, because a page for each of 255 routers would be a third of the process's
 * memory. The file contains the boot ID, because CLOCK_MONOTONIC restarts at each boot.
 */
#ifndef VRRP_STATE_FILE_H
#define VRRP_STATE_FILE_H

#include "base/err.h"
#include "base/monotime.h"
#include "vrrp/protocol/packet.h"

struct vrrp_state_file_content;

struct vrrp_state_file {
    /*
     * The memory-mapped file; NULL if it could not be opened, in which case the router cannot
     * resume after a restart.
     */
    struct vrrp_state_file_content *mapping;
    uint8_t vrid;
    char path[128];
};

/*
 * Opens and maps the router's state file in `dir`. Returns 0, or a negative errno with the reason
 * in `err`. `file` is safe to use even after a failure.
 */
int vrrp_state_file_open(struct vrrp_state_file *file, const char *dir,
                         const struct vrrp_params *params, struct err *err);

/*
 * Unmaps the state file. With `erase_saved_state`, also erases the router's entry, and deletes the
 * file if no other router uses it.
 */
void vrrp_state_file_close(struct vrrp_state_file *file, bool erase_saved_state);

void vrrp_state_file_record_advert(struct vrrp_state_file *file, struct monotime now);
/* Records that the router is no longer Active. */
void vrrp_state_file_record_inactive(struct vrrp_state_file *file);

/* Records that the router is waiting to join its group, until another state is recorded. */
void vrrp_state_file_record_waiting_to_join(struct vrrp_state_file *file);
bool vrrp_state_file_is_waiting_to_join(const struct vrrp_state_file *file);

/*
 * Store and load the compatibility quirks learned from the peers' adverts. The quirks are all zero
 * until they are first stored.
 */
void vrrp_state_file_record_peer_quirks(struct vrrp_state_file *file,
                                        const struct vrrp_peer_quirks *quirks);
struct vrrp_peer_quirks vrrp_state_file_read_peer_quirks(const struct vrrp_state_file *file);

/* Whether the router was Active and sent an advert less than `max_age_ns` ago. */
bool vrrp_state_file_has_recent_advert(const struct vrrp_state_file *file, int64_t max_age_ns,
                                       struct monotime now);

#endif
