using System.Runtime.Versioning;

namespace ShardedKv.EndToEnd.Tests;

[UnsupportedOSPlatform("windows")]
public sealed class FileModeTests
{
    private const UnixFileMode Others = UnixFileMode.OtherRead | UnixFileMode.OtherWrite | UnixFileMode.OtherExecute;

    /// <summary>As Kubernetes prepares a volume for a pod with an fsGroup.</summary>
    private const UnixFileMode Volume = (UnixFileMode)0b010_111_111_101;

    [Theory]
    [InlineData("segmented-log"), InlineData("sqlite")]
    public async Task Other_users_can_read_neither_new_data_nor_old_data_nor_a_backup(string journal)
    {
        using var folder = new TestFolder();
        await using var nodes = await TestNodes.StartAsync(
            folder.Sub("nodes"), 1, $"sharded-kv {{ shards = 2, groups = 1, journal.kind = {journal} }}",
            prepare: node => File.SetUnixFileMode(Directory.CreateDirectory(node.DataDirectory).FullName, Volume));
        var (data, address) = (nodes[0].DataDirectory, nodes[0].Address.Authority);

        Assert.Equal(0, (await SkvProcess.RunAsync("put", "secret", "4711", "-a", address)).Code);
        Assert.Equal(0, (await SkvProcess.RunAsync("backup", "--out", folder.Sub("backup"), "-a", address)).Code);

        string[] written = [.. Below(data), .. Below(folder.Sub("backup")), folder.Sub("backup")];
        Assert.DoesNotContain(written, IsOpen);

        // As an earlier release left them, after Kubernetes gave them to the group.
        await nodes[0].KillAsync();
        const UnixFileMode Old = UnixFileMode.OtherRead | UnixFileMode.GroupRead | UnixFileMode.GroupWrite;
        Array.ForEach(Below(data), path => File.SetUnixFileMode(path, File.GetUnixFileMode(path) | Old));
        nodes[0].Start();
        await nodes.HaveLeadersAsync();

        Assert.DoesNotContain(Below(data), IsOpen);
        Assert.Equal(Volume, File.GetUnixFileMode(data));
        Assert.True(File.GetUnixFileMode(Path.Combine(data, "FORMAT")).HasFlag(UnixFileMode.GroupWrite));
        Assert.Equal("4711", (await SkvProcess.RunAsync("get", "secret", "-a", address)).Output);
    }

    private static string[] Below(string directory) =>
        Directory.GetFileSystemEntries(directory, "*", SearchOption.AllDirectories);

    /// <summary>A temporary file may be gone by now.</summary>
    private static bool IsOpen(string path) =>
        new FileInfo(path).UnixFileMode is var mode && (int)mode != -1 && (mode & Others) != 0;
}
