using ShardedKv.MultiNode.Running;

namespace ShardedKv.MultiNode.Tests.StandIn;

public class FailureTests
{
    [Fact]
    public async Task Each_node_that_does_not_pass_says_why_and_none_outlives_the_run()
    {
        var run = new SpecRun(typeof(FailingSpec), nameof(FailingSpec.All_fail)) { TimeAfterFailureMax = TimeSpan.FromSeconds(2) };

        var stories = (await run.RunAsync(CancellationToken.None)).ToDictionary(node => node.Role, node => node.Story);

        Assert.StartsWith("[asserts] failed: Assert.Equal() Failure", stories["asserts"], StringComparison.Ordinal);
        Assert.Contains(nameof(FailingSpec.All_fail), stories["asserts"], StringComparison.Ordinal);
        AssertEnd("[exits] crashed: its process ended with exit code 0 before its spec did.", "exits is here", stories["exits"]);
        var killed = OperatingSystem.IsWindows() ? -1 : 137;
        AssertEnd(
            $"[crashes] crashed: its process ended with exit code {killed} before its spec did.",
            "crashes is here", stories["crashes"]);
        AssertEnd("[hangs] was killed: it went on for 00:00:02 after", "hangs is here", stories["hangs"]);
    }

    private static void AssertEnd(string how, string written, string story)
    {
        Assert.StartsWith(how, story, StringComparison.Ordinal);
        Assert.Contains(written, story, StringComparison.Ordinal);
    }
}
