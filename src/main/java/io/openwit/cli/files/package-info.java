/// The files of `import`. [FileImport] reads one, [Chunks] packs its rows into requests, and [ChunkUpload] sends them.
@NullMarked
package io.openwit.cli.files;

import org.jspecify.annotations.NullMarked;
