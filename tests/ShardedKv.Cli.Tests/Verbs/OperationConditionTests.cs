using System.Text.RegularExpressions;
using ShardedKv.Cli.Tests.Processes;
using ShardedKv.Testing.Servers;

namespace ShardedKv.Cli.Tests.Verbs;

/// <summary>Conditions of single operations in the JSON that skv reads. The key "owner" has the value "dave".</summary>
public sealed class OperationConditionTests : IAsyncLifetime
{
    private const string Other = """{"op":"put","key":"other","value":"done"}""";
    private const string Advice = "Put a condition under 'if' to guard the whole list.\n";

    private readonly Skv _skv = new();
    private StoreInProcess _store = null!;

    public async Task InitializeAsync()
    {
        _store = await StoreInProcess.StartAsync(1);
        _store.Put("owner", "dave");
        _skv.Environment["SKV_ADDRESS"] = $"{_store.Address.Host}:{_store.Address.Port}";
    }

    public async Task DisposeAsync()
    {
        _skv.Dispose();
        await _store.DisposeAsync();
    }

    [Theory]
    [InlineData("""{"op":"put","key":"owner","value":"q","ifAbsent":true}""", "owner")]
    [InlineData("""{"op":"delete","key":"owner","ifValue":"eve"}""", "owner")]
    [InlineData("""{"op":"delete","key":"gone","ifValue":"eve"}""", "gone")]
    [InlineData("""{"op":"delete","key":"gone","ifPresent":true}""", "gone")]
    public async Task A_transaction_warns_of_an_operation_whose_own_condition_failed(string operation, string key)
    {
        var (code, _, error) = await RunAsync("transaction", $$"""{"then":[{{operation}},{{Other}}]}""");

        Assert.Equal((0, "dave@v1", "done@v2"), (code, _store.Text("owner"), _store.Text("other")));
        Assert.Matches(
            $"warning: .*'then', operation 1 .key {Regex.Escape(key)}.*skipped.*{Regex.Escape(Advice)}", error);
    }

    [Fact]
    public async Task The_warning_names_the_list_that_was_done()
    {
        const string Failing = """{"op":"put","key":"owner","value":"q","ifValue":"eve"}""";

        var (code, _, error) = await RunAsync(
            "transaction", $$"""{"if":[{"key":"owner","ifAbsent":true}],"else":[{{Failing}},{{Failing}}]}""");

        Assert.Equal(9, code);
        Assert.Equal(
            "skv: warning: In 'else', operations 1 (key owner), 2 (key owner) were skipped because their own "
            + $"conditions failed. {Advice}",
            error);
    }

    [Fact]
    public async Task An_absent_key_without_a_condition_is_no_reason_to_warn()
    {
        var (code, _, error) = await RunAsync(
            "transaction", $$"""{"then":[{"op":"get","key":"gone"},{"op":"delete","key":"gone"},{{Other}}]}""");

        Assert.Equal((0, ""), (code, error));
    }

    [Fact]
    public async Task The_help_says_what_an_operations_own_condition_does() => Assert.Contains(
        "only this operation is skipped",
        (await _skv.RunAsync("transaction", "--help")).Output,
        StringComparison.Ordinal);

    [Theory]
    [InlineData("batch", """[{"op":"put","key":"owner","value":"z","ifPresent":false}]""", 9)]
    [InlineData("batch", """[{"op":"put","key":"new","value":"z","ifAbsent":false}]""", 9)]
    [InlineData("transaction", """{"then":[{"op":"put","key":"owner","value":"z","ifPresent":false}]}""", 0)]
    [InlineData(
        "transaction", """{"if":[{"key":"owner","ifPresent":false}],"then":[{"op":"delete","key":"owner"}]}""", 9)]
    [InlineData("put-many", """{"key":"owner","value":"z","ifPresent":false}""", 2)]
    public async Task A_condition_that_is_false_is_never_ignored(string verb, string json, int expected)
    {
        var (code, _, _) = await RunAsync(verb, json);

        Assert.Equal((expected, "dave@v1", "absent"), (code, _store.Text("owner"), _store.Text("new")));
    }

    private Task<(int Code, string Output, string Error)> RunAsync(string verb, string json)
    {
        _skv.Write("request.json", json);
        return _skv.RunAsync(verb, "--file", "request.json");
    }
}
