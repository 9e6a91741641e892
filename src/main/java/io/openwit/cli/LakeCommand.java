package io.openwit.cli;

import picocli.CommandLine.Command;

/// The commands for the Iceberg tables of `lake.warehouse`.
@Command(
        name = "lake",
        description = "Works on the Iceberg tables of lake.warehouse.",
        subcommands = {})
final class LakeCommand extends CommandGroup {}
