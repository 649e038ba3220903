namespace ShardedKv.EndToEnd.Tests;

/// <summary>What operators copy from the repository.</summary>
internal static class DeployFiles
{
    public static string Root { get; } = FindRoot();

    public static string Monitoring { get; } = Path.Combine(Root, "deploy", "monitoring");

    public static string Alerts => File.ReadAllText(Path.Combine(Monitoring, "alerts.yaml"));

    private static string FindRoot()
    {
        var folder = new DirectoryInfo(AppContext.BaseDirectory);
        while (!File.Exists(Path.Combine(folder.FullName, "ShardedKv.Actors.sln")))
        {
            folder = folder.Parent ?? throw new InvalidOperationException($"ShardedKv.Actors.sln is in no folder above {AppContext.BaseDirectory}");
        }

        return folder.FullName;
    }
}
