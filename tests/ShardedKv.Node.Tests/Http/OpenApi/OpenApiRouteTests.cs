using System.Net.Http.Json;
using System.Text.Json.Nodes;
using ShardedKv.Core.Requests;
using ShardedKv.Http.Problems;
using ShardedKv.Http.Routes;
using ShardedKv.Node.Http.Targets;
using ShardedKv.Node.Tests.Fakes;
using ShardedKv.TestKit;

namespace ShardedKv.Node.Tests.Http.OpenApi;

/// <summary>Each route takes the parameters that the table gives it, and none of another route.</summary>
public sealed class OpenApiRouteTests : IAsyncLifetime
{
    private const string TypePrefix = "urn:sharded-kv:problem:";

    /// <summary>Parameters that the request does not take, though their names are known.</summary>
    private static readonly string[] NotTaken =
        ["unknown-parameter", "two-keys", "unknown-op", "misplaced-expires-after", "misplaced-offset", "condition-not-taken", "read-not-taken"];

    private static readonly string[] Words =
    [
        .. Routes.All.SelectMany(route => route.Parameters).SelectMany(parameter => parameter.Form.Words)
            .Union(RequestTypes.Operations.Select(type => type.Name)),
    ];

    private ServedDoor _served = null!;
    private HttpClient _http = null!;

    public async Task InitializeAsync()
    {
        _served = await ServedDoor.StartAsync();
        var region = new KvTestRegion();
        _served.Door.Instead = (request, deadline, cancellation) => region.AskAsync(request, deadline, cancellation);
        _http = new HttpClient { BaseAddress = _served.Address };
        _http.DefaultRequestHeaders.Add("Accept", "application/json");
    }

    public async Task DisposeAsync()
    {
        _http.Dispose();
        await _served.DisposeAsync();
    }

    /// <summary>The console's files, health and metrics are answered whatever stands behind a question mark.</summary>
    public static TheoryData<string> Operations() => new(OpenApiDocument.Operations.Where(operation => operation.Said["tags"]![0]!.ToString() != "console"
        && operation.Path is not ("/metrics" or "/healthz/live" or "/healthz/ready")).Select(
            operation => operation.Id));

    [Fact]
    public void Every_resource_is_described()
    {
        var described = OpenApiDocument.Operations.Select(operation => RequestTarget.Parse(operation.Target(), out var target) is null ? target.Resource : throw new InvalidOperationException(operation.Id));

        Assert.Equal(Enum.GetValues<Resource>(), described.Distinct().Order());
    }

    [Fact]
    public async Task Every_path_takes_the_methods_that_are_described()
    {
        foreach (var path in OpenApiDocument.Operations.GroupBy(operation => operation.Path))
        {
            // Without a key, /v1/kv is a listing, and says nothing of the other methods.
            using var request = new HttpRequestMessage(HttpMethod.Patch, path.MaxBy(operation => operation.Target().Length)!.Target());
            using var answer = await _http.SendAsync(request);

            Assert.Equal((path.Key, 405), (path.Key, (int)answer.StatusCode));
            Assert.Equal(answer.Content.Headers.Allow.Where(method => method != "HEAD").Order(), path.Select(operation => operation.Method).Order());
        }
    }

    [Theory, MemberData(nameof(Operations))]
    public async Task Every_parameter_that_is_taken_is_described(string id)
    {
        var operation = Find(id);
        var examples = OpenApiDocument.Operations.SelectMany(other => other.Query).ToLookup(parameter => parameter.Name, parameter => parameter.Example);
        var choices = operation.Query.Where(parameter => parameter is { IsRequired: true, Values: not [] }).SelectMany(parameter => parameter.Values.Select(value => (parameter.Name, value))).ToArray();
        var taken = new List<string>();
        foreach (var name in examples.Select(example => example.Key).Append("other"))
        {
            var value = examples[name].FirstOrDefault("");
            var targets = choices.Length == 0 || choices[0].Name == name ? [operation.Target((name, value))] : choices.Select(choice => operation.Target(choice, (name, value)));
            foreach (var target in targets)
            {
                var problem = await ProblemAsync(operation, target);
                if (!NotTaken.Contains(problem))
                {
                    taken.Add(name);
                    break;
                }
            }
        }

        Assert.Equal(operation.Query.Select(parameter => parameter.Name).Order(), taken.Order());
    }

    [Theory, MemberData(nameof(Operations))]
    public async Task Every_word_that_a_parameter_takes_is_described(string id)
    {
        var operation = Find(id);
        foreach (var parameter in operation.Query.Where(parameter => parameter.Values is not []))
        {
            var taken = new List<string>();
            foreach (var word in Words)
            {
                if (await ProblemAsync(operation, operation.Target((parameter.Name, word))) is not ['u', 'n', 'k', 'n', 'o', 'w', 'n', ..])
                {
                    taken.Add(word);
                }
            }

            Assert.Equal(parameter.Values.Order(), taken.Order());
        }
    }

    private static OpenApiOperation Find(string id) => OpenApiDocument.Operations.Single(operation => operation.Id == id);

    /// <returns>The last part of its type; empty: the request was taken.</returns>
    private async Task<string> ProblemAsync(OpenApiOperation operation, string target)
    {
        using var request = new HttpRequestMessage(new HttpMethod(operation.Method), target) { Headers = { { "Idempotency-Key", Guid.NewGuid().ToString() } } };
        using var answer = await _http.SendAsync(request);
        return answer.Content.Headers.ContentType?.MediaType == Problem.MediaType ? (await answer.Content.ReadFromJsonAsync<JsonObject>())!["type"]!.ToString()[TypePrefix.Length..] : "";
    }
}
