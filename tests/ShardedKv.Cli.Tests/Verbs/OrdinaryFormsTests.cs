using System.Text;
using ShardedKv.Cli.Options;
using ShardedKv.Cli.Tests.Processes;
using ShardedKv.Core.Requests;
using ShardedKv.Testing.Servers;

namespace ShardedKv.Cli.Tests.Verbs;

/// <summary>What people type, on the command line and over HTTP.</summary>
public sealed class OrdinaryFormsTests
{
    [Theory]
    [InlineData("1h30m", 5_400_000L), InlineData("1d2h3m4s5ms", 93_784_005L), InlineData("0m90s", 90_000L)]
    [InlineData("", null), InlineData("1h30", null), InlineData("30m1h", null), InlineData("1m1m", null)]
    [InlineData("h", null), InlineData("1h-5m", null), InlineData("0s", null), InlineData("9999999999999999d", null)]
    public void A_duration_has_its_units_from_the_largest_to_the_smallest(string text, long? milliseconds) =>
        Assert.Equal(milliseconds, (long?)DurationOption.Read(text, ExpiryBounds.Max)?.TotalMilliseconds);

    [SkippableFact]
    public async Task The_command_line_takes_them()
    {
        await using var store = await StoreInProcess.StartAsync(1);
        using var skv = new Skv { Environment = { ["SKV_ADDRESS"] = store.Address.ToString() } };

        var (_, output, error) = await skv.BashAsync("""
            echo 5 | skv put n -f - --ttl 1h30m
            skv get n --with-expiry
            printf '{\n "key": "a",\n "value": 12\n}\n{\n "key": "b",\n "value64": "Pz8/"\n}\n' | skv put-many -f -
            echo '[{"op":"put","key":"c","value":true}]' | skv batch -f - > /dev/null
            skv increment n
            """);

        Assert.Equal("1\n5400000ms\n5\n2\n", output);
        Assert.Equal(["12@v2", "???@v3", "true@v4"], [store.Text("a"), store.Text("b"), store.Text("c")]);
        Assert.Contains("is 5 followed by a line break", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Http_takes_them()
    {
        await using var store = await StoreInProcess.StartAsync(1);
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = store.Address };

        await PutManyAsync("\uFEFF[{\"key\":\"a\",\"value\":1.50}]");
        await PutManyAsync("\uFEFF{\"key\":\"b\",\"value\":false}\r\n{\n\"key\":\"c\",\"value64\":\"Pz8/\"}\n");
        var refused = await PutManyAsync("{\"key\":\"d\",\"value\":1}\n\n{\"key\":\"e\"}");
        using var put = await http.PutAsync("/v1/kv/t?expires-after=1h30m", null);
        using var got = await http.GetAsync("/v1/kv/t");

        Assert.Equal(["1.50@v1", "false@v2", "???@v3", "absent"], "abcd".Select(key => store.Text($"{key}")));
        Assert.Contains("Line 3 has no value.", refused, StringComparison.Ordinal);
        Assert.Equal(["5400000ms"], got.Headers.GetValues("Expires-In"));

        async Task<string> PutManyAsync(string text)
        {
            using var body = new ByteArrayContent(Encoding.UTF8.GetBytes(text));
            using var answer = await http.PostAsync("/v1/put-many?timeout=0m30s", body);
            return await answer.Content.ReadAsStringAsync();
        }
    }

    [SkippableTheory, InlineData("--help"), InlineData("help"), InlineData("")]
    public async Task The_list_of_verbs_has_one_short_line_for_each(string line)
    {
        using var skv = new Skv();

        var (_, output, _) = await skv.BashAsync($"skv {line}");

        var lines = output.Split("Commands:\n")[1].TrimEnd().Split('\n');
        Assert.Equal(CommandLine.Root().Subcommands.Count(verb => !verb.Hidden), lines.Length);
        Assert.All(lines, verb => Assert.True(verb.Length <= 100, $"Begin with a shorter sentence: {verb}"));
    }
}
