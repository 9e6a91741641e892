package io.openwit.rules.redact;

import static io.openwit.rules.redact.SensitiveValueClue.NOT_FOUND;

import java.util.regex.Pattern;

/// Marks IP addresses. Each method returns as [SensitiveValueClue#follow] does.
///
/// It misses tcpdump's `ADDRESS.PORT`, IPv6 in a host name, and `host-10-0-0-1` without a domain.
final class IpAddressFinder {
    private static final int OCTETS = 4;
    private static final int OCTET_DIGITS = 3;
    private static final int IPV6_GROUPS = 8;
    private static final int GROUP_DIGITS = 4;

    private static final String COMMON_DOMAIN =
            "com|net|org|edu|gov|mil|biz|info|arpa|cloud|internal|local|lan|example";
    private static final String COUNTRY_UNLESS_FILE_ENDING = "(?!gz|xz|js|ts|so|ko|py|rb|sh|md|db|rc|ga)[a-z]{2}";

    /// What follows an address in a host name, such as `.dsl.example.net` or `-static.example.de`.
    private static final Pattern REST_OF_HOST_NAME = Pattern.compile("(?i)(?:-[a-z][-\\w]*+)?(?:\\.[a-z][-\\w]*+)"
            + "(?:\\.[-\\w]++)*\\.(?:" + COMMON_DOMAIN + "|" + COUNTRY_UNLESS_FILE_ENDING + ")(?![-\\w]|\\.\\w)");

    private IpAddressFinder() {}

    /// @param separator the dot or hyphen after the first number
    static int ipv4(SearchedText text, int separator) {
        boolean hasSecondSeparator = text.at(text.afterDigits(separator + 1)) == text.at(separator);
        if (!hasSecondSeparator) {
            return NOT_FOUND;
        }
        int from = text.startOfDigits(separator);
        int end = endOfOctets(text, from, text.at(separator));
        if (end == NOT_FOUND) {
            return NOT_FOUND;
        }
        boolean isAddress = text.at(separator) == '.'
                ? !isTailOfDottedNumber(text, from) && (standsAlone(text, from, end) || isInHostName(text, from, end))
                : isNodeNameOfAws(text, from, end) || isInHostName(text, from, end);
        return isAddress ? text.mark(from, end, SensitiveKind.IP) : NOT_FOUND;
    }

    /// The end of four numbers up to 255 with this separator between them.
    private static int endOfOctets(SearchedText text, int from, int separator) {
        int at = from;
        for (int octet = 0; octet < OCTETS; octet++) {
            if (octet > 0 && text.at(at++) != separator) {
                return NOT_FOUND;
            }
            int start = at;
            int value = 0;
            while (text.isDigit(at) && at - start < OCTET_DIGITS) {
                value = 10 * value + text.at(at++) - '0';
            }
            if (at == start || value > 255) {
                return NOT_FOUND;
            }
        }
        return text.continuesNumber(at) ? NOT_FOUND : at;
    }

    private static boolean isTailOfDottedNumber(SearchedText text, int from) {
        return text.at(from - 1) == '.' && text.isDigit(from - 2);
    }

    private static boolean standsAlone(SearchedText text, int from, int end) {
        return !text.isLetter(from - 1) && !hasLeadingZero(text, from, end) && !isVersion(text, from, end);
    }

    private static boolean hasLeadingZero(SearchedText text, int from, int end) {
        for (int octet = from; octet < end; octet = text.afterDigits(octet) + 1) {
            if (text.at(octet) == '0' && text.isDigit(octet + 1)) {
                return true;
            }
        }
        return false;
    }

    /// Recognises `5.0.2.7.dsl.example.net` and `ec2-192-0-2-7.compute.amazonaws.com`.
    private static boolean isInHostName(SearchedText text, int from, int end) {
        return text.isIn(end, ".-") && text.has(end, REST_OF_HOST_NAME)
                && !SecretNameClassifier.isTechnical(text, from);
    }

    /// Recognises `ip-10-0-0-1`, which is also written without a domain.
    private static boolean isNodeNameOfAws(SearchedText text, int from, int end) {
        boolean hasFifthNumber = text.at(end) == '-' && text.isDigit(end + 1);
        return text.hasBefore(from, "ip-") && !text.isWord(from - "ip-".length() - 1) && !hasFifthNumber;
    }

    /// Recognises `version 1.2.3.4`, `lib-1.2.3.4`, `1.2.3.4-beta` and `Chrome/120.0.0.0`.
    private static boolean isVersion(SearchedText text, int from, int end) {
        boolean hasPort = text.at(end) == ':' && text.isDigit(end + 1);
        if (hasPort) {
            return false;
        }
        if (text.at(from - 1) == '/') {
            return isProductOfUserAgent(text, from - 1);
        }
        boolean beginsWithOneDigit = text.at(from + 1) == '.';
        boolean followsPackageName = text.isIn(from - 1, "-~") && !text.isDigit(from - 2);
        boolean hasQualifier = text.isIn(end, "-.") && text.isLetter(end + 1);
        return (beginsWithOneDigit && (followsPackageName || hasQualifier))
                || SecretNameClassifier.isTechnical(text, from);
    }

    private static boolean isProductOfUserAgent(SearchedText text, int slash) {
        int product = slash;
        while (text.isLetter(product - 1)) {
            product--;
        }
        boolean isProtocol = text.has(product, "UDP") || text.has(product, "TCP");
        boolean beginsWord = text.isIn(product - 1, SearchedText.OUTSIDE + " \"(");
        return text.isCapital(product) && beginsWord && !isProtocol;
    }

    static int ipv6WithFullGroup(SearchedText text, int firstColon) {
        int from = firstColon - GROUP_DIGITS;
        return text.isHex(from) ? ipv6(text, from) : NOT_FOUND;
    }

    static int ipv6(SearchedText text, int from) {
        boolean isTailOfWord = text.isWord(from - 1);
        if (isTailOfWord) {
            return NOT_FOUND;
        }
        int end = endOfGroups(text, from);
        // Names in C++, such as `Face::add`, have no digit.
        boolean isAddress = end != NOT_FOUND && !text.isWord(end) && text.hasDigit(from, end);
        return isAddress ? text.mark(from, end, SensitiveKind.IP) : NOT_FOUND;
    }

    /// The end of eight groups, or of fewer with a `::` among them.
    private static int endOfGroups(SearchedText text, int from) {
        int groups = 0;
        boolean hasGap = false;
        int end = from;
        while (groups < IPV6_GROUPS && (end == from || text.at(end) == ':')) {
            boolean isGap = !hasGap && text.has(end, "::");
            hasGap |= isGap;
            int start = isGap ? end + 2 : end == from ? end : end + 1;
            int groupEnd = start;
            while (text.isHex(groupEnd) && groupEnd - start < GROUP_DIGITS) {
                groupEnd++;
            }
            boolean isGroup = groupEnd > start && !text.isWord(groupEnd);
            if (!isGroup) {
                end = isGap ? start : end;
                break;
            }
            int ipv4End = endOfOctets(text, start, '.');
            boolean isIpv4 = ipv4End != NOT_FOUND && !hasLeadingZero(text, start, ipv4End);
            groups += isIpv4 ? 2 : 1;
            end = isIpv4 ? ipv4End : groupEnd;
        }
        return hasGap || groups == IPV6_GROUPS ? end : NOT_FOUND;
    }
}
