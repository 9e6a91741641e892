package io.openwit.source.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.openwit.gateway.limits.BodyRejectedException;
import io.openwit.gateway.limits.RequestBody;
import io.openwit.otlp.answer.BinaryBodyDetector;
import io.openwit.source.BodyReader;
import io.openwit.source.CorruptBodyException;
import io.openwit.source.LargeBodyException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.Charset;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.CoderResult;

/// Converts a body from the charset of its `Content-Type` to UTF-8.
///
/// Source: the WHATWG Encoding Standard, for ISO-8859-1 as windows-1252, and for byte order marks that overrule a name.
final class CharsetConverter {
    private static final Charset WINDOWS_1252 = Charset.forName("windows-1252");
    private static final int PIECE_CHARS = 8 << 10;

    /// Stands for bytes that the charset does not define. The columns replace it by U+FFFD, and the client is told.
    private static final byte[] INVALID = {(byte) 0xFF};

    private CharsetConverter() {}

    /// Replaces the content of `body`, within the limits of `bodies`. Blocks like [BodyReader#rewrite].
    static void toUtf8(Charset declared, RequestBody body, BodyReader bodies)
            throws IOException, BodyRejectedException {
        Charset meant = effectiveCharset(declared, body.array(), body.length());
        if (meant.equals(UTF_8)) {
            return;
        }
        bodies.rewrite(body, (text, length) -> {
            CharsetDecoder decoder = meant.newDecoder();
            ByteBuffer in = ByteBuffer.wrap(text, 0, length);
            CharBuffer piece = CharBuffer.allocate(PIECE_CHARS);
            while (in.hasRemaining()) {
                CoderResult result = decoder.decode(in, piece.clear(), true);
                body.write(UTF_8.encode(piece.flip()));
                if (result.isError()) {
                    body.write(INVALID, 0, INVALID.length);
                    in.position(in.position() + result.length());
                }
                if (body.length() > bodies.maxBytes()) {
                    throw new LargeBodyException();
                }
            }
        });
    }

    /// The charset of a body. UTF-8 leaves the body as it is, so the gateway can name the fault of one that is no text.
    private static Charset effectiveCharset(Charset declared, byte[] text, int length) throws CorruptBodyException {
        int start = length < 2 ? 0 : (text[0] & 0xFF) << 8 | (text[1] & 0xFF);
        boolean hasWideMark = start == 0xFEFF || start == 0xFFFE;
        if (length == 0
                || (start == 0xEFBB && length > 2 && text[2] == (byte) 0xBF)
                || !BinaryBodyDetector.findFormat(text, length, true).isEmpty()) {
            return UTF_8;
        }
        if (hasWideMark && declared.name().contains("UTF-16")) {
            return UTF_16;
        }
        if (declared.name().contains("UTF-")) {
            return hasWideMark ? declared : withoutMark(declared, text, length);
        }
        // Many HTTP clients name one of these charsets by default, whatever they send.
        boolean isWestern = declared.equals(ISO_8859_1) || declared.equals(WINDOWS_1252);
        if (hasWideMark
                || declared.equals(US_ASCII)
                || (isWestern && BinaryBodyDetector.isMostlyUtf8(text, length))
                || !BinaryBodyDetector.findNoise(text, 0, length, false).isEmpty()) {
            return UTF_8;
        }
        return isWestern ? WINDOWS_1252 : declared;
    }

    /// Finds the byte order of UTF-16 or UTF-32 by the zero bytes of ASCII. .NET writes little-endian without a mark.
    private static Charset withoutMark(Charset declared, byte[] text, int length) throws CorruptBodyException {
        int[] zeros = new int[2];
        for (int i = 0; i < length; i++) {
            zeros[i % 2] += text[i] == 0 ? 1 : 0;
        }
        if (zeros[0] + zeros[1] == 0 && BinaryBodyDetector.isMostlyUtf8(text, length)) {
            throw new CorruptBodyException("the body is not " + declared + ", as Content-Type says, but UTF-8");
        }
        boolean namesNoOrder = declared.name().equals("UTF-16") || declared.name().equals("UTF-32");
        return namesNoOrder && zeros[1] > zeros[0] ? Charset.forName(declared.name() + "LE") : declared;
    }
}
