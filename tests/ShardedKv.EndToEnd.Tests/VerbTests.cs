namespace ShardedKv.EndToEnd.Tests;

/// <summary>The verbs of one key, as a script uses them: output, and an exit code for every answer.</summary>
public class VerbTests
{
    [Fact]
    public async Task Each_verb_prints_its_answer_a_failed_condition_has_an_exit_code_of_its_own_and_a_session_goes_on_from_one_run_to_the_next()
    {
        using var folder = new TestFolder();
        await using var cluster = await RunningCluster.StartAsync(folder.Sub("data"), FreePorts.Blocks(1), "--nodes", "1");
        var address = cluster.Addresses[0].ToString();

        await ConditionsAsync((verb, arguments) => SkvProcess.RunAsync([verb, "k", .. arguments, "--address", address]));
        await SessionAsync((verb, arguments) => SkvProcess.RunAsync([verb, "k", .. arguments, "--address", address]));
    }

    private static async Task ConditionsAsync(Func<string, string[], Task<(int Code, string Output, string Error)>> skv)
    {
        Assert.Equal((0, "1\n", ""), await skv("cas", ["a", "--if-absent"]));
        Assert.Equal((9, "", "skv: The condition failed: The key is at revision 1; nothing was changed.\n"), await skv("cas", ["b", "--if-absent"]));
        Assert.Equal((9, "", "skv: The condition failed: The key is at revision 1; nothing was changed.\n"), await skv("cas", ["b", "--if-revision", "7"]));
        Assert.Equal((0, "2\n", ""), await skv("cas", ["b", "--if-revision", "1"]));
        Assert.Equal((0, "3\n", ""), await skv("cas", ["foo", "--if-value", "b"]));
        Assert.Equal((0, "foo", ""), await skv("puthash", ["bar"]));
        Assert.Equal((0, "3214735720", ""), await skv("get", []));
        Assert.Equal((0, "5\n", ""), await skv("cas", ["c", "--if-value64", "MzIxNDczNTcyMA"]));
        Assert.Equal((0, "6\n", ""), await skv("delete", []));
        Assert.Equal((9, "", "skv: The condition failed: The key is absent; nothing was changed.\n"), await skv("cas", ["b", "--if-revision", "5"]));
        Assert.Equal((0, "7\n", ""), await skv("put", ["job"]));
        Assert.Equal((0, "job", ""), await skv("get-and-delete", []));
        Assert.Equal(1, (await skv("get-and-delete", [])).Code);
        Assert.Equal(
            (2, "", "skv: Give exactly one of --if-revision, --if-value, --if-value64 and --if-absent.\n"),
            await skv("cas", ["b", "--if-absent", "--if-revision", "5"]));
    }

    private static async Task SessionAsync(Func<string, string[], Task<(int Code, string Output, string Error)>> skv)
    {
        var put = await skv("put", ["v", "--show-token"]);
        Assert.Equal((0, "9\n"), (put.Code, put.Output));
        var token = put.Error.Trim()["token: ".Length..];
        var session = await skv("get", ["--read", "session", "--token", token, "--show-token"]);
        var bounded = await skv("get", ["--read", "bounded", "--max-staleness", "5s"]);
        var refused = await skv("get", ["--read", "bounded"]);

        Assert.Equal((0, "v", put.Error), session);
        Assert.Equal((0, "v", ""), bounded);
        Assert.Equal(3, refused.Code);
    }
}
