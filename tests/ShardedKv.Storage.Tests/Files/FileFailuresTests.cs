using ShardedKv.Storage.Files;

namespace ShardedKv.Storage.Tests.Files;

public sealed class FileFailuresTests
{
    [Theory, InlineData("Read-only file system", 30, true), InlineData("No space left on device", 28, false)]
    public void Only_a_read_only_file_system_points_to_the_systemd_unit(string message, int code, bool isNamed)
    {
        var reason = FileFailures.ReasonOf(new IOException(message, code));

        Assert.StartsWith(message, reason, StringComparison.Ordinal);
        Assert.Equal(isNamed, reason.Contains("ReadWritePaths", StringComparison.Ordinal));
    }
}
