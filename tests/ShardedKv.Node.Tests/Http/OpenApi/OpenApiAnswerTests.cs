using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using ShardedKv.Actors.Controller;
using ShardedKv.Actors.Exports;
using ShardedKv.Actors.Status;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using ShardedKv.Http.Calls;
using ShardedKv.Http.Problems;
using ShardedKv.Http.Routes;
using ShardedKv.Node.Tests.Fakes;
using ShardedKv.Raft;
using ShardedKv.TestKit;

namespace ShardedKv.Node.Tests.Http.OpenApi;

/// <summary>What the node answers is what the document says: the status, the headers, the media type, and each member of the JSON.</summary>
public sealed class OpenApiAnswerTests : IAsyncLifetime
{
    /// <summary>Of HTTP itself; the document has those that say something of the store.</summary>
    private static readonly string[] Usual = ["Cache-Control", "Connection", "Content-Length", "Content-Type", "Date", "Transfer-Encoding", "Vary"];

    private readonly KvTestRegion _region = new();
    private readonly StoredShard _shard = new();
    private readonly HashSet<string> _succeeded = [];
    private ServedDoor _served = null!;
    private HttpClient _http = null!;

    public async Task InitializeAsync()
    {
        _served = await ServedDoor.StartAsync();
        var door = _served.Door;
        door.Instead = (request, deadline, cancellation) => request switch
        {
            Restore => Task.FromResult<KvReply>(new Restored(300)),
            TakeCut take => Task.FromResult<KvReply>(
                new CutTaken(ImmutableSortedDictionary<ShardId, CutPlace>.Empty
                    .Add(new ShardId(0), new CutPlace(take.Cut, 1, 2)))),
            _ => _region.AskAsync(request, deadline, cancellation),
        };
        door.Export = _ => new ExportAnswer.Ready(() => _shard.Open(_shard.Export(), new MemoryStream()));
        door.Change = _ => new OperationAnswer.Done(new ConfigNumber(12));
        door.Known = door.Confirmed = ClusterRecords.WithTwoConfigurations(
            new Operation(new RequestId(new Guid("00000000-0000-0000-0000-0000000000a1")), new Leave([new GroupId(7)]), [], new OperationRefused("there is no group g7")),
            new Operation(new RequestId(new Guid("00000000-0000-0000-0000-0000000000a2")), new Move(new ShardId(1), new GroupId(2)), [], new OperationDone(new ConfigNumber(2))),
            new Operation(new RequestId(new Guid("00000000-0000-0000-0000-0000000000a3")), new JoinAuto(1, 3), [], OperationPending.Instance));
        var load = new LoadRow(812.4, 120.1, 1.9) { P50Ms = 1.2, P99Ms = 9.8 };
        door.Status = new ClusterStatus(
            Guid.NewGuid(), 1,
            [new NodeRow("n1", "127.0.0.1:8080", "127.0.0.1:9080", true, true) { Load = load }, new NodeRow("n2", null, null, false, false) { Fault = "downed", Detour = "n1" }],
            [new GroupRow(1, "n1", 2, 7, 6, [new ReplicaRow(4, "n1", "leader", 2, 7, 6), new ReplicaRow(5, "n2", null, null, null, null) { Behind = 3 }]) { Configuration = 1, Frozen = [3] }],
            [new ShardRow(0, "00000000", "100000000", 1, "Serving") { Bytes = 17, Load = new LoadRow(812.4, 120.1, 1.9), Copy = new ShardCopyRow(1, 2, 3, true, 4, 5, false) }, new ShardRow(1, "00000000", "100000000", 1, "Unknown")])
        { Load = load };
        _http = new HttpClient(new SocketsHttpHandler { AllowAutoRedirect = false }) { BaseAddress = _served.Address };
    }

    public async Task DisposeAsync()
    {
        _http.Dispose();
        await _served.DisposeAsync();
        _shard.Dispose();
    }

    [Fact]
    public async Task Every_operation_answers_as_it_is_described()
    {
        await AskAsync(204, "PUT", "/v1/kv/cart/17?expires-after=10m", "book");
        await AskAsync(204, "PUT", "/v1/kv?key64=_w", "\u00ff");
        await AskAsync(200, "GET", "/v1/kv/cart/17");
        await AskAsync(200, "HEAD", "/v1/kv/cart/17");
        await AskAsync(304, "GET", "/v1/kv/cart/17", headers: [("If-None-Match", "*")]);
        await AskAsync(204, "POST", "/v1/kv/cart/17?op=append", "s");
        await AskAsync(200, "POST", "/v1/kv?key64=YQ&op=increment", "5");
        await AskAsync(200, "POST", "/v1/kv/a?op=puthash", "b");
        await AskAsync(204, "POST", "/v1/kv/a?op=expire&expires-after=never");
        await AskAsync(200, "GET", "/v1/kv");
        await AskAsync(200, "GET", "/v1/kv?limit=1&content=keys");
        await AskAsync(200, "GET", "/v1/kv?content=count");
        var begun = await AskAsync(200, "GET", "/v1/watch", headers: [("Accept", "application/json")]);
        await AskAsync(204, "DELETE", "/v1/kv/a");
        await AskAsync(204, "DELETE", "/v1/kv?key64=_w");
        await AskAsync(200, "GET", $"/v1/watch?since={JsonNode.Parse(begun)!["next"]}", headers: [("Accept", "application/json")]);
        await AskAsync(200, "HEAD", "/v1/watch");
        await AskAsync(204, "GET", "/v1/watch", headers: [("Last-Event-ID", "compacted")]);
        await AskAsync(200, "GET", "/v1/shards/0/export");
        await AskAsync(200, "POST", "/v1/restore-points?full=true");
        await AskAsync(400, "POST", "/v1/restore-points?full=yes");
        var cut = JsonNode.Parse(await AskAsync(200, "POST", "/v1/cuts"))!["shards"]![0]!["cut"];
        await AskAsync(200, "GET", $"/v1/shards/0/export?cut={cut}");
        await AskAsync(400, "GET", $"/v1/shards/0/export?cut={cut}.1");
        await AskAsync(200, "GET", "/v1/shards/0/export?as-is=true");
        await AskAsync(400, "GET", $"/v1/shards/0/export?cut={cut}&as-is=true");
        await AskAsync(400, "POST", "/v1/recover", """{"cluster":"none","survivors":[null]}""");
        await AskAsync(200, "POST", "/v1/shards/3/restore", Encoding.Latin1.GetString(RestoreCodec.Encode(new Restore(
            new RestoreId(Guid.NewGuid()), new ShardId(3), new RoutingRange(0, RoutingRange.EndMax), new Revision(9), 0, false, [new BackupRow(Key.FromText("k"), new Revision(7), "v"u8.ToArray())]))));
        await AskAsync(302, "GET", "/", headers: [("Accept", "text/html")]);
        await AskAsync(200, "POST", "/v1/keep", """{"history":"5f0c1b7e"}""");
        await AskAsync(409, "POST", "/v1/keep", """{"history":""}""");
        await AskAsync(400, "POST", "/v1/keep", """{"history":null}""");
        await AskAsync(200, "POST", "/v1/raise-level?timeout=5s");
        await AskAsync(400, "POST", "/v1/raise-level?timeout=soon");
        await AskAsync(302, "GET", "/console");
        await AskAsync(200, "GET", "/v1/key-info?key=cart/17");
        await AskAsync(400, "GET", "/v1/key-info");
        var call = new BatchedCall(new Get(Key.FromText("cart/17")), null, null, null);
        await AskAsync(200, "POST", "/v1/calls", Encoding.Latin1.GetString(call.Encode()));
        await AskAsync(400, "POST", "/v1/calls", "no calls");

        var withApplication = await AskAboutDataAsync();

        // Logins need a meta group, so SecuredNodes compares their answers with the document.
        var operations = OpenApiDocument.Operations
            .ExceptBy(AuthRoutes.All.Concat(withApplication).Select(route => route.Id), one => one.Id);
        foreach (var operation in operations.Where(operation => operation.Method == "GET" && !_succeeded.Contains(operation.Id)))
        {
            await AskAsync(200, "GET", operation.Target());
        }

        foreach (var operation in OpenApiDocument.Operations)
        {
            foreach (var example in operation.Examples)
            {
                await AskAsync(200, operation.Method, operation.Target(), example.ToJsonString());
            }
        }

        Assert.Equal(operations.Select(operation => operation.Id).Order(), _succeeded.Order());
    }

    [Fact]
    public async Task A_large_value_is_answered_as_it_is_described()
    {
        await AskAsync(204, "PUT", "/v1/kv/disk.img", new string('x', 1_500_000), [("Idempotency-Key", "disk-7")]);

        await AskAsync(200, "GET", "/v1/kv/disk.img");
        await AskAsync(200, "GET", "/v1/kv/disk.img", headers: [("Object", "head")]);
        await AskAsync(206, "GET", "/v1/kv/disk.img", headers: [("Range", "bytes=1000000-")]);
        await AskAsync(206, "GET", "/v1/kv?key64=ZGlzay5pbWc", headers: [("Range", "bytes=1000000-")]);
        await AskAsync(416, "GET", "/v1/kv/disk.img", headers: [("Range", "bytes=2000000-")]);
        Assert.Equal(1_500_000, (long?)JsonNode.Parse(await AskAsync(200, "GET", "/v1/kv"))!["rows"]![0]!["largeBytes"]);
        Assert.Equal(1_500_000, (long?)JsonNode.Parse(await AskAsync(200, "POST", "/v1/get-many", """["disk.img"]"""))![0]!["largeBytes"]);
        await AskAsync(409, "POST", "/v1/kv/disk.img?op=append", "y");
        await AskAsync(200, "POST", "/v1/kv/disk.img?op=offset", headers: [("Idempotency-Key", "disk-8")]);
        await AskAsync(409, "PUT", "/v1/kv/disk.img?offset=7", "y", [("Idempotency-Key", "disk-8")]);
    }

    [Fact]
    public async Task What_is_refused_is_answered_as_it_is_described()
    {
        await AskAsync(204, "PUT", "/v1/kv/k", "text", [("Idempotency-Key", "a")]);

        await AskAsync(422, "PUT", "/v1/kv/k", "other", [("Idempotency-Key", "a")]);
        await AskAsync(404, "GET", "/v1/kv/absent");
        await AskAsync(404, "DELETE", "/v1/kv/absent");
        await AskAsync(409, "POST", "/v1/kv/k?op=increment");
        await AskAsync(412, "PUT", "/v1/kv/k", "other", [("If-None-Match", "*")]);
        await AskAsync(412, "GET", "/v1/kv/k", headers: [("If-Match", "\"77\"")]);
        await AskAsync(413, "GET", $"/v1/kv/{new string('k', 5000)}");
        await AskAsync(415, "PUT", "/v1/kv/k", "other", [("Content-Encoding", "gzip")]);
        await AskAsync(400, "GET", "/v1/kv?limit=0");
        await AskAsync(400, "GET", "/v1/kv/k", headers: [("Lock-Token", "nightly")]);
        await AskAsync(200, "POST", "/v1/batch", """[{"op":"increment","key":"k"},{"op":"get","key":"k"},{"op":"put","key":"k","value":"","ifAbsent":true}]""");
        await AskAsync(409, "POST", "/v1/transaction", """{"then":[{"op":"increment","key":"k"}]}""");
        await AskAsync(200, "POST", "/v1/transaction", """{"if":[{"key":"k","ifAbsent":true}]}""");
        foreach (var request in new[] { """{"op":"acquire","lock":"l","holder":"a"}""", """{"op":"acquire","lock":"l","holder":"b","wait":false}""", """{"op":"release","lock":"l","holder":"a"}""", """{"op":"get","lock":"l"}""" })
        {
            await AskAsync(200, "POST", "/v1/lock", request);
        }

        await AskAsync(400, "POST", "/v1/lock", "{}");
        await AskAsync(404, "GET", "/v1/controller/operations/00000000000000000000000000000000");
        await AskAsync(404, "GET", "/v1/controller/query?number=77");
        await AskAsync(400, "GET", "/openapi.json?all=1");
        await AskAsync(404, "GET", "/console/none");
    }

    [Fact]
    public async Task What_the_store_or_the_cluster_cannot_do_is_answered_as_it_is_described()
    {
        foreach (var (reply, status) in new (KvReply, int)[]
            {
                (new Busy(TimeSpan.FromSeconds(2)), 503), (new Unavailable("s3 has no leader"), 503), (new OutcomeUnknown("the answer was lost"), 504), (new ReadOnly("the disk is full"), 507),
                (new Rejected(RejectReason.FeatureLevel, "an earlier version"), 501), (new Rejected(RejectReason.LockLost, "it has passed on"), 409), (new Rejected(RejectReason.SessionWindow, ""), 410),
            })
        {
            foreach (var (method, target, body) in new[] { ("PUT", "/v1/kv/k", "v"), ("POST", "/v1/batch", """[{"op":"delete","key":"k"}]"""), ("POST", "/v1/transaction", """{"then":[{"op":"delete","key":"k"}]}""") })
            {
                _region.AnswerNext(reply);
                await AskAsync(status, method, target, body, [("Idempotency-Key", Guid.NewGuid().ToString())]);
            }
        }

        _region.AnswerNext(new TooStale(null));
        await AskAsync(503, "GET", "/v1/kv/k?read=eventual");
        var door = _served.Door;
        foreach (var (answer, status) in new (OperationAnswer, int)[]
            {
                (new OperationAnswer.Pending(), 202), (new OperationAnswer.Refused("there is no group g7"), 409), (new OperationAnswer.OtherOperation(), 422), (new OperationAnswer.Unknown("no leader"), 503),
            })
        {
            door.Change = _ => answer;
            await AskAsync(status, "POST", "/v1/controller/leave", """{"groups":[7]}""");
        }

        var itself = _served.Address.Authority;
        foreach (var (answer, status) in new (ExportAnswer, int)[] { (new ExportAnswer.Elsewhere(itself), 307), (new ExportAnswer.NoSuchShard(), 404), (new ExportAnswer.Later("it moves"), 503) })
        {
            door.Export = _ => answer;
            await AskAsync(status, "GET", "/v1/shards/7/export");
        }

        (door.Known, door.Confirmed, door.Status, door.Health) = (null, null, null, new NodeHealth.NotServing("No configuration is known yet."));
        foreach (var target in new[] { "/v1/status", "/v1/configuration", "/v1/controller/query", "/v1/controller/operations?read=eventual", "/healthz/ready" })
        {
            await AskAsync(503, "GET", target);
        }
    }

    [Fact]
    public void Every_example_fits_its_schema() => Assert.All(OpenApiDocument.Objects.Where(one => one["schema"] is not null), one =>
    {
        var examples = one["examples"] is JsonObject several ? several.Select(example => example.Value!["value"]) : one.ContainsKey("example") ? [one["example"]] : [];
        Assert.All(examples, example => Assert.Empty(OpenApiDocument.Faults(one["schema"]!, example)));
    });

    [Fact]
    public void Every_reference_leads_somewhere_and_every_operation_has_a_name_of_its_own()
    {
        Assert.All(OpenApiDocument.Objects.Where(one => one["$ref"] is not null), one => OpenApiDocument.Update(one));
        Assert.Distinct(OpenApiDocument.Operations.Select(operation => operation.Id));
    }

    /// <returns>The routes that were only seen to refuse, because they need an application or a backup.</returns>
    private async Task<HttpRoute[]> AskAboutDataAsync()
    {
        await AskAsync(200, "POST", "/v1/entities/import?confirm=true", """
            {"entity":{"format":1,"journal":"default","persistenceId":"a","highestSequenceNr":1,"partitions":2}}
            {"snapshot":{"sequenceNr":1,"timestamp":"2027-01-01T00:00:00Z","serializerId":1,"manifest":"","payload":"1"}}
            {"event":{"sequenceNr":1,"timestamp":"2027-01-01T00:00:00Z","serializerId":1,"manifest":"","payload":"1"}}
            {"end":true}
            """);
        foreach (var path in new[] { "events?id=a", "snapshots?id=a", "newest-events", "entities/export?id=a" })
        {
            await AskAsync(200, "GET", $"/v1/{path}");
        }

        await new KvCollection<int>("c", new KvIndex<int, int>("i", value => value)).PutAsync(_region, "a", 1);
        await AskAsync(200, "GET", "/v1/values?collection=c&index=i&is=1");
        var export = await AskAsync(200, "GET", "/v1/collections/export?collection=c");
        await AskAsync(200, "POST", "/v1/collections/import?collection=d&confirm=true", export);
        await AskAsync(200, "GET", "/v1/data");
        string[] repairs =
        [
            "values/put?collection=c&id=b", "values/delete?collection=c&id=a",
            "collections/drop-index?collection=c&index=i",
            "collections/drop?collection=c", "entities/erase?id=a",
        ];
        foreach (var repair in repairs)
        {
            var body = repair.Contains("put", StringComparison.Ordinal) ? "2" : null;
            await AskAsync(409, "POST", $"/v1/{repair}", body);
            await AskAsync(200, "POST", $"/v1/{repair}&confirm=true", body);
        }

        await AskAsync(200, "POST", "/v1/collections/migrate?collection=d&confirm=true");
        HttpRoute[] restores = [RepairRoutes.RestoreEntity, RepairRoutes.RestoreCollection];
        HttpRoute[] others = [.. JournalRoutes.All.Concat(RepairRoutes.All)
            .Where(route => route.Path.Split('/')[2] is "projection" or "reminder"
                || route.Path.Contains("/projections/", StringComparison.Ordinal)
                || route.Path.Contains("/reminders/", StringComparison.Ordinal))];
        foreach (var route in restores.Concat(others))
        {
            var target = OpenApiDocument.Operations.Single(one => one.Id == route.Id).Target();
            await AskAsync(restores.Contains(route) ? 409 : 404, route.Method, target);
        }

        return [.. restores, .. others];
    }

    /// <param name="body">Latin-1, one character a byte.</param>
    /// <returns>The answer's body.</returns>
    private async Task<string> AskAsync(int status, string method, string target, string? body = null, (string Name, string Value)[]? headers = null)
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), target) { Content = body is null ? null : new ByteArrayContent(Encoding.Latin1.GetBytes(body)) };
        foreach (var (name, value) in headers ?? [])
        {
            Assert.True(request.Headers.TryAddWithoutValidation(name, value) || request.Content!.Headers.TryAddWithoutValidation(name, value));
        }

        using var answer = await _http.SendAsync(request);
        var text = await answer.Content.ReadAsStringAsync();
        var asked = $"{method} {(target.Length > 100 ? target[..100] : target)}: {(int)answer.StatusCode} {(text.Length > 1000 ? text[..1000] : text)}";
        Assert.True(status == (int)answer.StatusCode, asked);
        var operation = OpenApiDocument.Operations.Where(one => one.Method == (method == "HEAD" ? "GET" : method) && one.Takes(target.Split('?')[0])).MinBy(one => one.Path.Count(letter => letter == '{'))!;
        Assert.True(operation.Said["responses"]![$"{status}"] is not null, $"not described: {asked}");
        var said = OpenApiDocument.Update(operation.Said["responses"]![$"{status}"]);
        CheckHead(said, answer, asked);
        var type = answer.Content.Headers.ContentType?.MediaType;
        Assert.True(type is null ? said["content"] is null || method == "HEAD" : said["content"]?[type] is not null, $"{type} is not described: {asked}");
        if (type?.EndsWith("json", StringComparison.Ordinal) == true && type != RepairRoutes.LinesType
            && method != "HEAD")
        {
            Assert.True(OpenApiDocument.Faults(said["content"]![type]!["schema"]!, JsonNode.Parse(text)).ToArray() is [], $"{string.Join("; ", OpenApiDocument.Faults(said["content"]![type]!["schema"]!, JsonNode.Parse(text)))}: {asked}");
        }

        if (type == Problem.MediaType && method != "HEAD")
        {
            var name = JsonNode.Parse(text)!["type"]!.ToString()[ProblemType.UriPrefix.Length..];
            Assert.Contains(name, said["x-problem-types"]!.AsArray().GetValues<string>());
        }

        if (status < 400)
        {
            _succeeded.Add(operation.Id);
            if (operation.Said["requestBody"]?["content"]?["application/json"] is { } json)
            {
                Assert.Empty(OpenApiDocument.Faults(json["schema"]!, JsonNode.Parse(body!)));
            }
        }

        return text;
    }

    private static void CheckHead(JsonObject said, HttpResponseMessage answer, string asked)
    {
        foreach (var (name, values) in answer.Headers.Concat<KeyValuePair<string, IEnumerable<string>>>(answer.Content.Headers).Where(header => !Usual.Contains(header.Key)))
        {
            Assert.True(said["headers"]?[name] is not null, $"{name} is not described: {asked}");
            var schema = OpenApiDocument.Update(said["headers"]![name])["schema"]!;
            var value = string.Join(", ", values);
            var isNumber = schema["type"]?.ToString() == "integer";
            Assert.Empty(OpenApiDocument.Faults(schema, isNumber ? JsonValue.Create(long.Parse(value, CultureInfo.InvariantCulture)) : JsonValue.Create(value)));
        }
    }
}
