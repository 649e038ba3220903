using System.Text.RegularExpressions;

namespace ShardedKv.Architecture.Tests;

/// <summary>Some calls pass every test on a sound Linux machine, and fail elsewhere. The first file of each row has the
/// replacement, and says why.</summary>
public sealed class PlatformTests
{
    [Theory]
    [InlineData(@"\b[fF]lushToDisk\b|\.Flush\(true", "DiskSync.cs")]
    [InlineData(@"\b(File|Directory)\.(Move|Delete)\b", "Patiently.cs", "NodeLog.cs", "TestFolder.cs")]
    [InlineData(@"\.Set(Raw)?SocketOption\(", "SocketTuning.cs", "ClientConnection.cs")]
    [InlineData(@"new DriveInfo\(", "DiskSpace.cs")]
    public void A_call_that_differs_between_systems_is_made_only_where_that_is_handled(
        string call, params string[] allowed)
    {
        var callers = Directory.GetFiles(Path.Combine(Repository.Root, "src"), "*.cs", SearchOption.AllDirectories)
            .Where(file => Regex.IsMatch(File.ReadAllText(file), call));

        Assert.Equal(allowed.Order(), callers.Select(Path.GetFileName).Order());
    }
}
