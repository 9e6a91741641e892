package io.openwit.wal;

/// The place of a frame, to which a follower can return without reading the frames before it in its group.
///
/// @param position where the frame begins
/// @param group where its group begins
/// @param framesLeft in the group, with this frame
public record FrameBookmark(WalPosition position, WalPosition group, int framesLeft) {}
