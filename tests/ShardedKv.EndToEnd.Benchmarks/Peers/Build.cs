namespace ShardedKv.EndToEnd.Benchmarks.Peers;

/// <summary>A folder with this program, the product's libraries and skv.</summary>
internal sealed record Build(string Name, string Folder, string Skv)
{
    private const string Program = "ShardedKv.EndToEnd.Benchmarks";

    public static Build Current { get; } = new("now", AppContext.BaseDirectory, SkvProcess.Program);

    /// <summary>The environment of every measured .NET process. This program turns profile-guided compilation off for
    /// itself, but applications have it on.</summary>
    public (string Name, string Value)[] Variables =>
    [
        ("DOTNET_STARTUP_HOOKS", Path.Combine(Folder, $"{Program}.dll")),
        ("DOTNET_TieredPGO", Environment.GetEnvironmentVariable("DOTNET_TieredPGO") ?? "1"),
    ];

    /// <returns>Null if the folder lacks one of the programs.</returns>
    public static Build? Earlier(string folder) =>
        File.Exists(Path.Combine(folder, Program)) && File.Exists(Path.Combine(folder, "skv"))
            ? new Build("before", Path.GetFullPath(folder), Path.GetFullPath(Path.Combine(folder, "skv")))
            : null;

    /// <summary>Starts one of the applications of <see cref="EmbeddedLoad"/>.</summary>
    public Task<LoadProcess> StartAsync(string[] arguments, params (string Name, string Value)[] variables) =>
        LoadProcess.StartAsync(
            Path.Combine(Folder, Program), [EmbeddedLoad.Command, .. arguments], Variables.Concat(variables));
}
