/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Keeps the bundled OpenSSL from reading the host's openssl.cnf. That file is written for another
 * version, and can load the host's providers and engines. The first initialization decides, so this
 * one overrides libcurl's.
 */
#include <openssl/crypto.h>

__attribute__((constructor)) static void skip_openssl_config(void)
{
    (void)OPENSSL_init_crypto(OPENSSL_INIT_NO_LOAD_CONFIG, NULL);
}
