namespace ShardedKv.Cli.Bench;

/// <param name="Addresses">Clients take them in turn.</param>
/// <param name="Keys">Requests draw their key evenly from so many.</param>
/// <param name="Warmup">Runs before the measurement and is not in it.</param>
/// <param name="KeysAreThere">An earlier run has put them all; without it, a run that gets puts them first.</param>
internal sealed record BenchSettings(
    IReadOnlyList<Uri> Addresses, int Clients, BenchOperation Operation, int ValueBytes, int Keys, TimeSpan Time, TimeSpan Warmup,
    bool KeysAreThere = false);
