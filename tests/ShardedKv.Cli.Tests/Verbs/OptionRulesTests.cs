using ShardedKv.Cli.Options;
using ShardedKv.Cli.Tests.Processes;
using ShardedKv.Testing.Servers;

namespace ShardedKv.Cli.Tests.Verbs;

/// <summary>Which words of a command line are options, and which are data.</summary>
public sealed class OptionRulesTests : IAsyncLifetime
{
    private readonly Skv _skv = new();
    private StoreInProcess _store = null!;

    public static TheoryData<string> Verbs() => new(CommandLine.Root().Subcommands.Select(verb => verb.Name));

    public async Task InitializeAsync()
    {
        _store = await StoreInProcess.StartAsync(1);
        _skv.Environment["SKV_ADDRESS"] = $"{_store.Address.Host}:{_store.Address.Port}";
    }

    public async Task DisposeAsync()
    {
        _skv.Dispose();
        await _store.DisposeAsync();
    }

    [Theory]
    [InlineData("put login 4711 --expiry 10s", "'skv put' has no option '--expiry'. Did you mean --expires-after?")]
    [InlineData("put login 4711 --expire-after=1m",
        "'skv put' has no option '--expire-after'. Did you mean --expires-after?")]
    [InlineData("put login eve --if-revision 1",
        "'skv put' has no option '--if-revision'. It is an option of 'skv cas'.")]
    [InlineData("put login --stdin",
        "'skv put' has no option '--stdin'. Standard input is read when no other input is given.")]
    [InlineData("scan --prefix=cart/",
        "'skv scan' has no option '--prefix'. Give the prefix as an argument, without '--prefix'.")]
    [InlineData("lock --list", "'skv lock' has no option '--list'.")]
    [InlineData("--timeout=1s put login 4711", "Put '--timeout' after the verb 'put'.")]
    public async Task An_unknown_option_is_a_usage_error_and_nothing_is_stored(string line, string message)
    {
        var (code, output, error) = await _skv.RunAsync(line.Split(' '));

        Assert.Equal((2, "", "skv: " + message), (code, output, error.Split('\n')[0]));
        Assert.Equal("absent", _store.Text("login"));
    }

    [Theory, MemberData(nameof(Verbs))]
    public void Every_verb_notices_an_unknown_option_in_every_position(string verb)
    {
        for (var words = 0; words < 4; words++)
        {
            string[] data = [.. Enumerable.Repeat("1", words)];

            Assert.Equal("--nonsense", Unknown([verb, .. data, "--nonsense"]));
            Assert.Equal("--nonsense", Unknown([verb, "--nonsense=1", .. data, "--", "1"]));
            Assert.Null(Unknown([verb, .. data, "--", "--nonsense"]));
        }
    }

    [Theory]
    [InlineData("put", "k", "-5")]
    [InlineData("put", "k", "---")]
    [InlineData("put", "k", "-- a comment")]
    [InlineData("put", "k", "---\nname: yaml")]
    [InlineData("put", "k", "-----BEGIN CERTIFICATE-----\nAA==\n-----END CERTIFICATE-----")]
    [InlineData("cas", "k", "v", "--if-value", "--old")]
    [InlineData("cas", "k", "v", "--if-value=--old")]
    [InlineData("get", "--key64", "-AA")]
    public void Texts_numbers_and_values_of_options_may_begin_with_dashes(params string[] words)
    {
        var parsed = OptionRules.Parse(CommandLine.Root(), words);

        Assert.Equal((0, null, null), (parsed.Errors.Count, OptionRules.Unknown(parsed), OptionRules.Doubtful(parsed)));
    }

    [Fact]
    public async Task Everything_after_two_dashes_is_data()
    {
        Assert.Equal((0, "1\n2\n", ""), await _skv.RunAsync("put", "--", "--ttl", "--help", "-t", "--"));

        Assert.Equal(("--help@v1", "--@v2"), (_store.Text("--ttl"), _store.Text("-t")));
    }

    [Theory, InlineData("-t"), InlineData("-hello")]
    public async Task A_word_with_one_dash_is_data_but_gets_a_warning(string word)
    {
        var (code, _, error) = await _skv.RunAsync("put", "k", word);

        Assert.Equal((0, word + "@v1"), (code, _store.Text("k")));
        Assert.StartsWith($"skv: warning: '{word}' is not an option of 'skv put'", error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("cas flag --if-absent true", "true@v1")]
    [InlineData("cas flag --if-absent false", "false@v1")]
    [InlineData("cas flag on --if-absent true", "on@v1")]
    public async Task A_switch_does_not_swallow_the_value(string line, string stored)
    {
        var (code, _, _) = await _skv.RunAsync(line.Split(' '));

        Assert.Equal((0, stored), (code, _store.Text("flag")));
    }

    private static string? Unknown(string[] words) => OptionRules.Unknown(OptionRules.Parse(CommandLine.Root(), words));
}
