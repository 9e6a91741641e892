package io.openwit.admin.api;

/// The answer to `openwit lake forget`.
public record LakeForgetPage(String node) {}
