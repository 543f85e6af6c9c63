/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * managed_store - the shared files of a Garage that regha has created.
 *
 * regha changes that Garage only while regha.conf has the key store.managed_directory.
 */
#ifndef SUPERVISORD_SETTINGS_MANAGED_STORE_H
#define SUPERVISORD_SETTINGS_MANAGED_STORE_H

#define MANAGED_STORE_DIR         "/etc/regha/garage"
#define MANAGED_STORE_RPC_SECRET  MANAGED_STORE_DIR "/rpc.secret"
#define MANAGED_STORE_ADMIN_TOKEN MANAGED_STORE_DIR "/admin.token"
/* Random, and also in the directory of each server, so that no other cluster's data is adopted. */
#define MANAGED_STORE_ID     MANAGED_STORE_DIR "/id"
#define MANAGED_STORE_RECORD MANAGED_STORE_DIR "/layout.json"
/* Optional. Its one line is the directory in which a new server keeps its metadata. */
#define MANAGED_STORE_METADATA_DIRECTORY MANAGED_STORE_DIR "/metadata-directory"
/* Exists while the record is unfinished. Its one line completes the sentence "the storage ...". */
#define MANAGED_STORE_PENDING       MANAGED_STORE_DIR "/pending"
#define MANAGED_STORE_PENDING_BYTES 160

/* In the metadata directory. An operator deletes these files to give gc room on an exhausted disk. */
#define MANAGED_STORE_BALLAST "regha-ballast"

/* The tested releases, with any patch level. */
#define MANAGED_STORE_PREBUILT_VERSION "2.2"
#define MANAGED_STORE_CRATE_VERSION    "2.5"
#define MANAGED_STORE_TESTED_VERSIONS                                                              \
    MANAGED_STORE_PREBUILT_VERSION " and " MANAGED_STORE_CRATE_VERSION
/* In the version of a Garage that etc/garage-package has patched. A number follows. */
#define MANAGED_STORE_PATCHED_SUFFIX "+regha"
/* With an earlier level, a cancelled push can destroy a manifest, and a server can lag unnoticed. */
#define MANAGED_STORE_SAFE_PATCH_LEVEL 4
#define MANAGED_STORE_SAFE_VERSION     "2.5.0+regha4"
/* Tests create this file, so that they can use a Garage that they need not compile. */
#define MANAGED_STORE_TEST_MARKER "/usr/local/lib/regha/accept-unpatched-garage"

#define MANAGED_STORE_USER       "garage"
#define MANAGED_STORE_UNIT       "garage.service"
#define MANAGED_STORE_COPIES     3
#define MANAGED_STORE_S3_PORT    3900
#define MANAGED_STORE_RPC_PORT   3901
#define MANAGED_STORE_ADMIN_PORT 3903

/* A server looks for a block that it has missed after twice this time. */
#define MANAGED_STORE_RPC_TIMEOUT_MS 60000
/*
 * The memory of a download with blocks of 1 MiB, and with the 10 MiB of regha 0.2.0. It includes the
 * buffers of finished downloads, which the registry and Garage free late. Distribution 3 has
 * smaller buffers than 2.8.
 */
#define MANAGED_STORE_DOWNLOAD_MIB             14
#define MANAGED_STORE_LARGE_BLOCK_DOWNLOAD_MIB 56
#define MANAGED_STORE_VERSION_3_DOWNLOAD_MIB   8

/* The registry's multipartcopychunksize. For each part, Garage reads the layer's list of blocks. */
#define MANAGED_STORE_COPY_PART_BYTES 1073741824

#endif
