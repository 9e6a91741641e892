package io.openwit.loglines;

import java.time.DateTimeException;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.Arrays;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Finds the zone that a log names by an abbreviation, an offset or a region.
///
/// Source: the abbreviations of the IANA time zone database 2025b, and some others that Java writes.
final class TimeZoneNameResolver {
    private static final Map<String, ZoneOffset> USUAL = offsets("""
            Z+00 UTC+00 utc+00 GMT+00 WET+00 WEST+01 BST+01 CET+01 MET+01 WAT+01 CEST+02 MEST+02 EET+02 CAT+02 SAST+02
            EEST+03 MSK+03 EAT+03 IDT+03 PKT+05 WIB+07 ICT+07 WITA+08 HKT+08 SGT+08 MYT+08 AWST+08 WIT+09 JST+09 KST+09
            ACST+0930 AEST+10 ChST+10 ACDT+1030 AEDT+11 NZST+12 NZDT+13 NDT-0230 BRT-03 ADT-03 CLST-03 NST-0330 CLT-04
            EDT-04 EST-05 CDT-05 MDT-06 MST-07 PDT-07 PST-08 AKDT-08 AKST-09 HDT-09 HST-10 MEZ+01 MESZ+02""");

    /// Abbreviations with several common meanings. Each counts only if it is the local zone's own name. Without a local
    /// zone, `BST` is British Summer Time.
    private static final Set<String> AMBIGUOUS = Set.of("CST", "IST", "AST", "SST", "GST", "BST");

    private static final DateTimeFormatter OWN_NAME = DateTimeFormatter.ofPattern("z", Locale.US);

    private TimeZoneNameResolver() {}

    private static Map<String, ZoneOffset> offsets(String table) {
        return Arrays.stream(table.split("\\s")).map(entry -> entry.split("(?=[+-])"))
                .collect(Collectors.toMap(entry -> entry[0], entry -> ZoneOffset.of(entry[1])));
    }

    static boolean isAbbreviation(String word) {
        return USUAL.containsKey(word) || AMBIGUOUS.contains(word);
    }

    static boolean isAmbiguous(String word) {
        return AMBIGUOUS.contains(word);
    }

    /// @param name empty if the time names no zone
    /// @param local the zone in which the log was written
    /// @return null if the name is unknown or ambiguous
    static @Nullable ZoneId find(String name, LocalDateTime time, ZoneId local) {
        if (name.isEmpty()) {
            return local;
        }
        if (!(local instanceof ZoneOffset) && isAbbreviation(name)) {
            for (ZoneOffset offset : local.getRules().getValidOffsets(time)) {
                if (OWN_NAME.format(ZonedDateTime.ofStrict(time, offset, local)).equals(name)) {
                    return offset;
                }
            }
        }
        ZoneOffset usual = USUAL.get(name.equals("z") ? "Z" : name);
        if (AMBIGUOUS.contains(name)) {
            return local.equals(ZoneOffset.UTC) ? usual : null;
        }
        if (usual != null) {
            return usual;
        }
        try {
            // Java wants two digits for the hours before minutes.
            return ZoneId.of(name.indexOf(':') == 2 ? name.charAt(0) + "0" + name.substring(1) : name);
        } catch (DateTimeException _) {
            return null;
        }
    }
}
