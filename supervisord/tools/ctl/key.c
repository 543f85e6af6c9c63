/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/ctl/key.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <sodium.h>

#include "base/cleanup.h"
#include "base/os/privileges.h"
#include "base/os/process.h"
#include "base/strbuf.h"

#define CLUSTER_KEY_BYTES 32
/*
 * Size of the key as hexadecimal text, plus one byte for the newline in the file or the NUL in
 * memory.
 */
#define KEY_TEXT_BYTES (2 * CLUSTER_KEY_BYTES + 1)
/* Size of the key's fingerprint; the smallest hash size that crypto_generichash() supports. */
#define FINGERPRINT_BYTES  16
#define KEY_FILE_BYTES_MAX 4096

static void print_fingerprint(const uint8_t key[CLUSTER_KEY_BYTES], bool as_json, FILE *out)
{
    static const char hash_context[] = "regha cluster key fingerprint";
    uint8_t hash[FINGERPRINT_BYTES];
    char text[2 * FINGERPRINT_BYTES + 1];

    crypto_generichash(hash, sizeof(hash), (const uint8_t *)hash_context, sizeof(hash_context), key,
                       CLUSTER_KEY_BYTES);
    fprintf(out, as_json ? "{\"fingerprint\":\"%s\"}\n" : "fingerprint %s\n",
            sodium_bin2hex(text, sizeof(text), hash, sizeof(hash)));
}

static int chown_to_daemon_user(int fd, struct err *err)
{
    struct err ignored_err;
    uid_t uid;
    gid_t gid;

    if (geteuid() != 0)
        return 0;
    /*
     * If the user regha does not exist, because regha is not installed, root keeps owning the key
     * file.
     */
    if (privileges_lookup_user(PROCESS_REGHAD_USER, &uid, &gid, &ignored_err) < 0)
        return 0;
    if (fchown(fd, uid, gid) < 0)
        return err_set_from_errno(err, "cannot change the owner of the key file to %s",
                                  PROCESS_REGHAD_USER);
    return 0;
}

static int write_key_file(int fd, const uint8_t key[CLUSTER_KEY_BYTES], struct err *err)
{
    char text[KEY_TEXT_BYTES];
    int result = 0;

    sodium_bin2hex(text, sizeof(text), key, CLUSTER_KEY_BYTES);
    text[KEY_TEXT_BYTES - 1] = '\n';
    if (write(fd, text, sizeof(text)) != (ssize_t)sizeof(text))
        result = err_set_from_errno(err, "cannot write the key file");
    sodium_memzero(text, sizeof(text));
    if (result == 0 && fchmod(fd, 0600) < 0)
        result = err_set_from_errno(err, "cannot set the mode of the key file");
    if (result == 0)
        result = chown_to_daemon_user(fd, err);
    if (result == 0 && fsync(fd) < 0)
        result = err_set_from_errno(err, "cannot sync the key file to disk");
    return result;
}

int ctl_key_create(const char *path, bool as_json, FILE *out, struct err *err)
{
    uint8_t key[CLUSTER_KEY_BYTES];

    randombytes_buf(key, sizeof(key));
    CLEANUP(cleanup_close)
    int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0600);
    if (fd < 0 && errno == EEXIST)
        return err_set(err, EEXIST,
                       "%s exists, and a key is never overwritten; check it with: reghactl key "
                       "check %s",
                       path, path);
    if (fd < 0)
        return err_set_from_errno(err, "cannot create %s", path);
    const int result = write_key_file(fd, key, err);
    if (result < 0) {
        (void)unlink(path); /* Do not leave a partial key behind. */
        return result;
    }
    if (!as_json)
        fprintf(out, "created %s; copy it to every node\n", path);
    print_fingerprint(key, as_json, out);
    sodium_memzero(key, sizeof(key));
    return 0;
}

static int check_file_mode(int fd, const char *path, struct err *err)
{
    struct stat status;

    if (fstat(fd, &status) < 0)
        return err_set_from_errno(err, "cannot stat %s", path);
    if (!S_ISREG(status.st_mode))
        return err_set(err, EINVAL, "%s is not a regular file", path);
    if (status.st_mode & 077)
        return err_set(err, EPERM, "%s has mode %04o, so others can read it; must be 0600", path,
                       (unsigned)status.st_mode & 07777);
    return 0;
}

static bool are_all_bytes_equal(const uint8_t key[CLUSTER_KEY_BYTES])
{
    uint8_t differing_bits = 0;

    for (int i = 1; i < CLUSTER_KEY_BYTES; i++)
        differing_bits |= (uint8_t)(key[i] ^ key[0]);
    return differing_bits == 0;
}

static int decode_key(const char *path, const char *text, size_t bytes,
                      uint8_t key[CLUSTER_KEY_BYTES], struct err *err)
{
    const char *end = NULL;
    size_t decoded_bytes = 0;

    if (sodium_hex2bin(key, CLUSTER_KEY_BYTES, text, bytes, NULL, &decoded_bytes, &end) != 0 ||
        decoded_bytes != CLUSTER_KEY_BYTES || end[strspn(end, " \r\n")] != '\0')
        return err_set(
            err, EINVAL,
            "%s is not a valid cluster key: it must contain exactly 64 hexadecimal digits", path);
    if (are_all_bytes_equal(key))
        return err_set(err, EINVAL, "%s is not a valid cluster key: all its bytes are equal", path);
    return 0;
}

int ctl_key_check(const char *path, bool as_json, FILE *out, struct err *err)
{
    char text[KEY_FILE_BYTES_MAX + 1];
    uint8_t key[CLUSTER_KEY_BYTES];
    int result;

    /* O_NONBLOCK, so that opening a FIFO does not block. */
    CLEANUP(cleanup_close)
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (fd < 0)
        return err_set_from_errno(err, "cannot open %s", path);
    result = check_file_mode(fd, path, err);
    if (result < 0)
        return result;
    const ssize_t bytes = read(fd, text, KEY_FILE_BYTES_MAX);
    if (bytes < 0)
        return err_set_from_errno(err, "cannot read %s", path);
    text[bytes] = '\0';
    const size_t bom_bytes = string_bom_bytes(text);
    result = decode_key(path, text + bom_bytes, (size_t)bytes - bom_bytes, key, err);
    sodium_memzero(text, sizeof(text));
    if (result < 0)
        return result;
    if (!as_json)
        fprintf(out, "%s is a valid cluster key that only its owner can read\n", path);
    print_fingerprint(key, as_json, out);
    sodium_memzero(key, sizeof(key));
    return 0;
}
