using ShardedKv.Cli.Tests.Processes;

namespace ShardedKv.Cli.Tests.Verbs;

/// <summary>
/// The program against applications that serve the store under a prefix, over https and behind a login.
/// </summary>
public sealed class ConnectionOptionsTests : IClassFixture<GuardedApplications>, IDisposable
{
    private readonly Skv _skv = new();
    private readonly string _url;

    public ConnectionOptionsTests(GuardedApplications applications)
    {
        _url = applications.Url;
        _skv.Write("ca.pem", applications.AuthorityPem);
        _skv.Environment["SKV_ADDRESS"] = $"{_url}/store";
    }

    public void Dispose() => _skv.Dispose();

    [Fact]
    public async Task A_key_is_written_and_read_and_only_an_absent_one_is_exit_code_1()
    {
        Assert.Equal(0, (await RunAsync("put", "greeting", "hello")).Code);

        var (present, absent) = (await RunAsync("get", "greeting"), await RunAsync("get", "absent"));
        var elsewhere = await RunAsync("get", "greeting", "-a", $"{_url}/other");

        Assert.Equal((0, "hello"), (present.Code, present.Output.TrimEnd()));
        Assert.Equal((1, 4), (absent.Code, elsewhere.Code));
        Assert.Contains("path prefix", elsewhere.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Missing_or_malformed_credentials_are_named()
    {
        var untrusted = await _skv.RunAsync("get", "k", "--header", GuardedApplications.Header);
        var unknown = await _skv.RunAsync("get", "k", "--cacert", "ca.pem");
        var header = await _skv.RunAsync("get", "k", "--header", "Bearer secret");
        var file = await _skv.RunAsync("get", "k", "--cacert", "none.pem");

        Assert.Equal((4, 3, 2, 2), (untrusted.Code, unknown.Code, header.Code, file.Code));
        Assert.Contains("certificate", untrusted.Error, StringComparison.Ordinal);
        Assert.Contains("--cacert", untrusted.Error, StringComparison.Ordinal);
        Assert.Contains("credentials", unknown.Error, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", header.Error, StringComparison.Ordinal);
    }

    /// <summary>Health and backup go to the two nodes that were not named, too.</summary>
    [Theory]
    [InlineData("health"), InlineData("status"), InlineData("query"), InlineData("scan"),
        InlineData("backup --out copy")]
    [InlineData("move 0 1"), InlineData("bench --clients 1 --keys 2 --op get --seconds 1 --warmup 0")]
    public async Task Every_kind_of_verb_reaches_the_store_with_credentials_from_the_environment(string line)
    {
        _skv.Environment["SKV_HEADERS"] = $"X-Other: 1\n{GuardedApplications.Header}\n";
        _skv.Environment["SKV_CACERT"] = "ca.pem";

        var (code, output, error) = await _skv.RunAsync(line.Split(' '));

        Assert.True(code == 0, $"exit code {code}: {output}{error}");
    }

    [Theory]
    [InlineData("health", 4), InlineData("status", 4), InlineData("query", 4), InlineData("backup --out copy", 4)]
    [InlineData("move 0 1", 5)]
    public async Task Another_routes_200_is_not_taken_for_the_stores_answer(string line, int code)
    {
        var ran = await RunAsync([.. line.Split(' '), "-a", $"{_url}/page"]);

        Assert.Equal(code, ran.Code);
        Assert.Contains("the response did not come from the store", ran.Error, StringComparison.Ordinal);
    }

    private Task<(int Code, string Output, string Error)> RunAsync(params string[] arguments) =>
        _skv.RunAsync([.. arguments, "--header", GuardedApplications.Header, "--cacert", "ca.pem"]);
}
