using ShardedKv.Actors.Security;

namespace ShardedKv.Actors.Tests.Nodes;

public sealed class PortWarningsTests
{
    [Theory, InlineData("127.0.0.2", false), InlineData("::1", false), InlineData("LocalHost", false)]
    [InlineData("0.0.0.0", true), InlineData("n1.example", true)]
    public void Only_a_port_beyond_loopback_is_warned_of(string host, bool warns)
    {
        var warnings = new PortWarnings();

        warnings.NotePortWithoutTls(host);

        Assert.Equal(warns, warnings.Text is not null);
    }

    [Fact]
    public void The_log_is_told_each_time_that_the_cluster_becomes_open()
    {
        var (warnings, requiresLogin, told) = (new PortWarnings(), false, new List<bool>());
        warnings.WatchHttp(() => PortWarnings.OfHttp(requiresTls: true, requiresLogin));

        foreach (var next in (bool[])[false, false, true, false])
        {
            requiresLogin = next;
            told.Add(warnings.TakeNews() is not null);
        }

        Assert.Equal([true, false, false, true], told);
    }
}
