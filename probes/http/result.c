/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "probes/http/result.h"

#include <string.h>

#include "base/net/curl_options.h"
#include "probes/verdict/verdict.h"

/* CURLE_TOO_LARGE of libcurl 8.6, which older headers do not define. */
#define CURL_CODE_TOO_LARGE 100

/*
 * TLS 1.3 rejects a client certificate with an alert only after the handshake (RFC 8446 section
 * 4.4.2.4).
 */
static bool is_tls_alert(const struct probe_http_result *result)
{
    return strstr(result->detail, " alert ") != NULL;
}

enum probe_transfer_result probe_http_result_classify(const struct probe_http_result *result)
{
    /* Switch on an int, because -Wswitch-enum would require all of the roughly 100 codes. */
    switch (result->curl_code) {
    case CURLE_OK:
        return PROBE_TRANSFER_DONE;
    case CURLE_COULDNT_CONNECT:
        return result->out_of_sockets ? PROBE_TRANSFER_LOCAL_ERROR
                                      : probe_verdict_classify_errno(result->connect_errno);
    case CURLE_COULDNT_RESOLVE_PROXY:
    case CURLE_COULDNT_RESOLVE_HOST:
        /*
         * libcurl reports "thread failed" if it cannot get a thread or descriptor for the DNS
         * lookup, which is a local error.
         */
        return strstr(result->detail, "thread failed") ? PROBE_TRANSFER_LOCAL_ERROR
                                                       : PROBE_TRANSFER_DNS_ERROR;
    case CURLE_OPERATION_TIMEDOUT:
        return PROBE_TRANSFER_TIMEOUT;
    case CURLE_SSL_CONNECT_ERROR:
    case CURLE_SSL_CLIENTCERT: /* The server requires a client certificate. */
    case CURLE_SSL_CIPHER:
    case CURLE_PEER_FAILED_VERIFICATION:
    case CURLE_SSL_ISSUER_ERROR:
    case CURLE_SSL_INVALIDCERTSTATUS:
        return PROBE_TRANSFER_TLS_ERROR;
    case CURLE_SSL_PINNEDPUBKEYNOTMATCH:
        return PROBE_TRANSFER_WRONG_KEY;
    case CURLE_RECV_ERROR:
        return is_tls_alert(result) ? PROBE_TRANSFER_TLS_ERROR : PROBE_TRANSFER_CONNECTION_RESET;
    case CURLE_SEND_ERROR:
    case CURLE_GOT_NOTHING:
    case CURLE_PARTIAL_FILE:
        return PROBE_TRANSFER_CONNECTION_RESET;
    /* Libcurl takes any non-HTTP response for HTTP/0.9 and rejects it with this code. */
    case CURLE_UNSUPPORTED_PROTOCOL:
    case CURLE_WEIRD_SERVER_REPLY:
    case CURLE_BAD_CONTENT_ENCODING:
        return PROBE_TRANSFER_BAD_PROTOCOL;
    case CURLE_OUT_OF_MEMORY: /* libcurl 7 returns this for a header line of 100 KB. */
    case CURL_CODE_TOO_LARGE: /* libcurl 8 returns this for a header line of 100 KB. */
        return result->has_headers ? PROBE_TRANSFER_HEADERS_TOO_LONG : PROBE_TRANSFER_LOCAL_ERROR;
    case CURLE_FAILED_INIT:
    case CURLE_SSL_CERTPROBLEM: /* Our own certificate files are unreadable or invalid. */
    case CURLE_SSL_CACERT_BADFILE:
        return PROBE_TRANSFER_LOCAL_ERROR;
    case CURLE_WRITE_ERROR:
        if (result->headers_too_long)
            return PROBE_TRANSFER_HEADERS_TOO_LONG;
        return result->body_truncated ? PROBE_TRANSFER_DONE : PROBE_TRANSFER_OTHER_ERROR;
    default:
        return PROBE_TRANSFER_OTHER_ERROR;
    }
}
