package io.openwit.wire.otlp.find;

import java.util.Set;
import java.util.stream.IntStream;

/// Marks mail and IP addresses. Each method returns as [Clue#follow] does.
final class Addresses {
    private static final int IPV6_GROUPS = 8;

    /// Endings of names such as `logo@2x.png` and `getty@tty1.service`.
    private static final Set<String> NO_DOMAINS = Set.of(
            "png", "jpg", "jpeg", "gif", "svg", "webp", "js", "css", "json", "service", "socket", "timer", "slice");

    private Addresses() {}

    static int email(Text text, int sign) {
        int from = sign;
        while (isOfName(text, from - 1) || text.isIn(from - 1, "._+-")
                || (text.at(from - 1) == '\'' && text.isLetter(from - 2))) {
            from--;
        }
        from = text.behind(from, ".-");
        int end = 0;
        for (int at = sign; (at == sign || text.at(at) == '.') && isOfName(text, at + 1);) {
            int label = ++at;
            while (isOfName(text, at) && !text.isDigit(at)) {
                at++;
            }
            if (label > sign + 1 && at - label >= 2 && !NO_DOMAINS.contains(text.string(label, at))) {
                end = at;
            }
            while (isOfName(text, at) || text.at(at) == '-') {
                at++;
            }
        }
        int number = text.behind(sign + 1, "v0123456789");
        boolean isVersion = text.at(number) == '.' && text.isDigit(number + 1);
        return from == sign || end == 0 || isVersion ? 0 : text.mark(from, end, Sensitive.EMAIL.ordinal());
    }

    /// Letters of two bytes count, as in Latin and Cyrillic. Scripts without blanks between their words do not.
    private static boolean isOfName(Text text, int i) {
        int lead = (text.at(i) & 0xC0) == 0x80 ? text.at(i - 1) : text.at(i);
        return text.isWord(i) || (lead >= 0xC3 && lead <= 0xDF);
    }

    static int ipv4(Text text, int firstDot) {
        int from = firstDot;
        while (text.isDigit(from - 1)) {
            from--;
        }
        boolean isInside = text.isLetter(from - 1) || (text.at(from - 1) == '.' && text.isDigit(from - 2));
        int end = isInside ? 0 : endOfIpv4(text, from);
        return end == 0 || isVersion(text, from, end) ? 0 : text.mark(from, end, Sensitive.IP.ordinal());
    }

    private static int endOfIpv4(Text text, int from) {
        int at = from;
        for (int part = 0; part < 4; part++) {
            if (part > 0 && text.at(at++) != '.') {
                return 0;
            }
            int start = at;
            int value = 0;
            while (text.isDigit(at) && at - start < 3) {
                value = 10 * value + text.at(at++) - '0';
            }
            if (at == start || value > 255 || (text.at(start) == '0' && at > start + 1)) {
                return 0;
            }
        }
        return text.isWord(at) || (text.at(at) == '.' && text.isDigit(at + 1)) ? 0 : at;
    }

    /// Recognises `version 1.2.3.4`, `lib-1.2.3.4`, `1.2.3.4-beta` and `Chrome/120.0.0.0`.
    private static boolean isVersion(Text text, int from, int end) {
        if (text.at(end) == ':' && text.isDigit(end + 1)) {
            return false;
        }
        if (text.at(from - 1) == '/') {
            int product = from - 1;
            while (text.isLetter(product - 1)) {
                product--;
            }
            return Character.isUpperCase(text.at(product)) && !text.has(product, "UDP") && !text.has(product, "TCP")
                    && text.isIn(product - 1, "\0 \"(");
        }
        boolean isOfName = text.at(from + 1) == '.' && ((text.isIn(from - 1, "-~") && !text.isDigit(from - 2))
                || (text.isIn(end, "-.") && text.isLetter(end + 1)));
        return isOfName || KeyHint.isTechnical(text, from);
    }

    static int ipv6(Text text, int firstColon) {
        int from = firstColon;
        while (text.isHex(from - 1)) {
            from--;
        }
        // Addresses in use begin with `::`, `0:` or four digits. Times and MAC addresses do not.
        if (text.isWord(from - 1) || !(firstColon - from == 4 || text.has(from, "::") || text.has(from, "0:"))) {
            return 0;
        }
        int groups = 0;
        boolean hasGap = false;
        int end = from;
        while (groups < IPV6_GROUPS && (end == from || text.at(end) == ':')) {
            boolean isGap = !hasGap && text.has(end, "::");
            hasGap |= isGap;
            int start = isGap ? end + 2 : end == from ? end : end + 1;
            int dotted = endOfIpv4(text, start);
            int behind = start;
            while (text.isHex(behind) && behind - start < 4) {
                behind++;
            }
            if (behind == start || text.isWord(behind)) {
                end = isGap ? start : end;
                break;
            }
            groups += dotted == 0 ? 1 : 2;
            end = Math.max(behind, dotted);
        }
        // Names in C++, such as `Face::add`, have no digit.
        boolean isAddress = (hasGap || groups == IPV6_GROUPS) && !text.isWord(end)
                && IntStream.range(from, end).anyMatch(text::isDigit);
        return isAddress ? text.mark(from, end, Sensitive.IP.ordinal()) : 0;
    }
}
