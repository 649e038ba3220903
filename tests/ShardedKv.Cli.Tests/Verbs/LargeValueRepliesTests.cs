using System.Text.RegularExpressions;
using ShardedKv.Cli.Tests.Processes;
using ShardedKv.Core.Requests;
using ShardedKv.TestKit;
using ShardedKv.Testing.Servers;

namespace ShardedKv.Cli.Tests.Verbs;

/// <summary>The same commands with a small file and with a large one print the same.</summary>
public sealed partial class LargeValueRepliesTests
{
    private const int Small = 5_000;
    private const int Large = 1_100_000;

    [SkippableFact]
    public async Task Idempotency_keys_conditions_and_session_tokens_work_alike()
    {
        const string Script = """
            first=$(skv put k -f a --idempotency-key one --show-token); echo "put $?"
            test "$(skv put k --idempotency-key one < a)" = "$first" && echo again
            skv put k -f b --idempotency-key one; echo "reused $?"
            skv cas k -f b --if-absent 2> /dev/null; echo "cas $?"
            skv get k | cmp - a && echo same
            """;

        var (small, large) = (await RunAsync(Small, Script), await RunAsync(Large, Script));

        Assert.Equal("put 0\nagain\nreused 3\ncas 9\nsame\n", small.Output);
        Assert.Equal(small, large);
    }

    [SkippableFact]
    public async Task A_store_that_cannot_write_is_given_up_after_the_timeout()
    {
        const string Script = "skv put k -f a --timeout 1s 2> /dev/null; echo $?";
        static KvReply? Down(KvRequest request) => request.IsWrite ? new Unavailable("no leader") : null;

        Assert.Equal(await RunAsync(Small, Script, Down), await RunAsync(Large, Script, Down));
    }

    /// <returns>Standard error is without progress and the text of tokens.</returns>
    private static async Task<(string Output, string Error)> RunAsync(
        int bytes, string script, Func<KvRequest, KvReply?>? instead = null)
    {
        await using var store = await StoreInProcess.StartAsync(1);
        (store.Region, store.Instead) = (new KvTestRegion(), instead ?? store.Instead);
        using var skv = new Skv();
        skv.Environment["SKV_ADDRESS"] = $"{store.Address.Host}:{store.Address.Port}";
        skv.Write("a", new string('a', bytes));
        skv.Write("b", new string('b', bytes));

        var (_, output, error) = await skv.BashAsync(script);
        return (output, Varying().Replace(error, ""));
    }

    [GeneratedRegex(@"^Storing .*\n|(?<=token: ).*", RegexOptions.Multiline)]
    private static partial Regex Varying();
}
