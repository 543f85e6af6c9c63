/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * state_file - what a restarted regha-vrrp needs to go on as Active: when each virtual router last
 * advertised, and the quirks of its peers, which are silent while another node is Active.
 *
 * The file is mapped and lies in the runtime folder, which is in memory: to note an advert is a
 * store, without a system call or a disk. It serves all virtual routers of an interface and family,
 * because a page for each of 255 would be a third of the process's memory. It carries the boot id,
 * for CLOCK_MONOTONIC begins anew with each boot.
 */
#ifndef VRRP_STATE_FILE_H
#define VRRP_STATE_FILE_H

#include "base/err.h"
#include "base/monotime.h"
#include "vrrp/protocol/packet.h"

struct vrrp_state_file_page;

struct vrrp_state_file {
    struct vrrp_state_file_page *page; /* NULL: there is no file, and nothing is ever fresh */
    uint8_t vrid;
    char path[128];
};

/* Returns 0, or a negative errno and `err`; `file` can be used all the same. */
int vrrp_state_file_open(struct vrrp_state_file *file, const char *dir,
                         const struct vrrp_params *params, struct err *err);

/* `forget`: remove its state, and the file with the last one. */
void vrrp_state_file_close(struct vrrp_state_file *file, bool forget);

void vrrp_state_file_record_advert(struct vrrp_state_file *file, struct monotime now);
void vrrp_state_file_record_inactive(struct vrrp_state_file *file); /* no longer Active */

/* Its group does not wait for it; so until another state is noted. */
void vrrp_state_file_record_waiting(struct vrrp_state_file *file);
bool vrrp_state_file_is_waiting(const struct vrrp_state_file *file);

/* All zero where nothing was noted. */
void vrrp_state_file_record_quirks(struct vrrp_state_file *file,
                                   const struct vrrp_peer_quirks *quirks);
struct vrrp_peer_quirks vrrp_state_file_quirks(const struct vrrp_state_file *file);

/* Whether it was Active and advertised less than `within_ns` ago. */
bool vrrp_state_file_is_fresh(const struct vrrp_state_file *file, int64_t within_ns,
                              struct monotime now);

#endif
