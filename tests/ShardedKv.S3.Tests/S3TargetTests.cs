using ShardedKv.Backups.Targets;

namespace ShardedKv.S3.Tests;

public sealed class S3TargetTests : IDisposable
{
    private readonly AwsStandIn _aws = new();
    private readonly IBackupTarget _target;

    public S3TargetTests()
    {
        SdkEnvironment.Set("AWS_PROFILE", "user");
        _target = BackupTargets.Open(_aws.Target);
    }

    private Bucket Bucket => _aws.Bucket;

    public void Dispose()
    {
        _target.Dispose();
        _aws.Dispose();
    }

    [Theory]
    [InlineData("locked", 100, 0), InlineData("locked", (8 << 20) + 100, 2)]
    [InlineData("fast--euw1-az1--x-s3", 100, 0), InlineData("fast--euw1-az1--x-s3", (8 << 20) + 100, 2)]
    public void Files_are_written_and_deleted_with_the_checksum_of_their_bucket(string bucket, int size, int parts)
    {
        // The SDK accepts the name of a directory bucket only with Amazon's own host, so it gets another name.
        var address = S3Address.Parse($"s3://{bucket}?endpoint={_aws.Endpoint}") with { Bucket = Bucket.Name };
        using var target = new S3Target(address);
        Bucket.IsDirectoryBucket = bucket != "locked";
        var (content, read) = (new byte[size], new byte[size]);
        new Random(1).NextBytes(content);

        using (var upload = target.Create("data/file", default))
        {
            upload.Write(content);
            upload.Commit();
        }

        Assert.True(target.Read("data/file", 0, read, default));
        target.Delete(["data/file"], default);

        Assert.True(content.AsSpan().SequenceEqual(read));
        Assert.Empty(Bucket.Keys);
        Assert.Equal((parts, 0), (Bucket.CountOf("Part"), Bucket.CountOf("Delete")));
    }

    [Fact]
    public void A_listing_has_the_files_of_all_pages_without_deleted_ones_and_folder_markers()
    {
        Bucket.PageKeys = 2;
        var names = Add(30);
        Bucket.Versions["shop/data/"] = Bucket.Versions["shop/data/folder/"] = [];
        Bucket.Versions["shop-2/data/file"] = [1];
        _target.Delete(names[5..], default);

        var files = _target.List("data/", default).OrderBy(file => file.Name, StringComparer.Ordinal);

        Assert.Equal(names[..5].Select(name => new TargetFile(name, 3)), files);
        Assert.False(_target.Read(names[5], 0, new byte[1], default));
    }

    [Theory, InlineData(""), InlineData("<NextContinuationToken>same</NextContinuationToken>")]
    public void A_listing_that_cannot_be_continued_fails_instead_of_seeming_complete(string token)
    {
        var pages = 0;
        var page = Answer.Text(200, $"<ListBucketResult><IsTruncated>true</IsTruncated>{token}</ListBucketResult>");
        _aws.Intercept = _ => Task.FromResult(++pages < 9 ? page : null);

        Assert.Contains("cannot continue a listing", ListingFailure(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("<html><body>Sign in</body></html>")]
    [InlineData("<ListBucketResult><Contents><Key>a</Key><Size>1</Size></Contents></ListBucketResult>")]
    public void An_answer_that_is_no_listing_of_the_folder_is_not_an_empty_target(string page)
    {
        _aws.AnswerAll(Answer.Text(200, page));

        Assert.Contains("check the endpoint", ListingFailure(), StringComparison.Ordinal);
    }

    [Theory, InlineData(false), InlineData(true)]
    public void A_missing_bucket_is_neither_an_empty_target_nor_a_missing_file(bool serverBlamesTheKey)
    {
        Bucket.Name = "another";
        _aws.Intercept = request => Task.FromResult(
            serverBlamesTheKey && request.Headers.Range.Count > 0 ? Answer.Error(404, "NoSuchKey", "No key.") : null);

        string[] failures =
        [
            ListingFailure(),
            FailureOf(() => _target.Read("data/file", 0, new byte[1], default)),
            FailureOf(() => _target.Delete(["data/file"], default)),
        ];

        Assert.All(failures, failure => Assert.Matches("s3://backups/shop .*NoSuchBucket", failure));
    }

    [Fact]
    public void The_404_of_a_proxy_is_not_a_missing_file()
    {
        _aws.AnswerAll(Answer.Text(404, "no route"));

        Assert.Contains(
            "NotFound", FailureOf(() => _target.Read("data/file", 0, new byte[1], default)), StringComparison.Ordinal);
    }

    [Fact]
    public void A_wrong_or_missing_region_says_how_to_set_it()
    {
        _aws.AnswerAll(Answer.Error(301, "PermanentRedirect", "Use another endpoint."));
        var missing = new Amazon.Runtime.AmazonClientException("No RegionEndpoint or ServiceURL configured");

        Assert.Contains("region=NAME", ListingFailure(), StringComparison.Ordinal);
        Assert.Contains("region=NAME", S3Failures.ReasonOf(missing), StringComparison.Ordinal);
    }

    [Theory, InlineData(1, 2, true), InlineData(1, 3, false), InlineData(3, 1, false)]
    public void A_read_succeeds_only_if_the_file_fills_the_buffer(int offset, int length, bool isFilled) =>
        Assert.Equal(isFilled, _target.Read(Add(1)[0], offset, new byte[length], default));

    [Fact]
    public void A_response_without_a_length_is_not_a_damaged_file()
    {
        _aws.AnswerAll(new Answer(206, [2, 3], ("Content-Range", "bytes 1-2/3")) { HidesLength = true });
        var read = new byte[2];

        Assert.True(_target.Read("data/file", 1, read, default));
        Assert.Equal([2, 3], read);
    }

    [Fact]
    public void A_response_that_breaks_off_is_read_again()
    {
        var (name, reads, read) = (Add(1)[0], 0, new byte[3]);
        var broken = new Answer(206, [9], ("Content-Range", "bytes 0-2/3"), ("Content-Length", "3"));
        _aws.Intercept = _ => Task.FromResult(++reads == 1 ? broken : null);

        Assert.True(_target.Read(name, 0, read, default));
        Assert.Equal([1, 2, 3], read);
    }

    [Fact]
    public void A_server_that_ignores_ranges_is_not_a_damaged_file()
    {
        _aws.AnswerAll(new Answer(200, [1, 2, 3]));

        Assert.EndsWith(
            "ignores the header Range", FailureOf(() => _target.Read("data/file", 1, new byte[2], default)),
            StringComparison.Ordinal);
    }

    [Theory, InlineData(0, 0), InlineData(1000, 1), InlineData(2001, 3)]
    public void A_request_deletes_up_to_a_thousand_files(int files, int requests)
    {
        _target.Delete(Add(files), default);

        Assert.Empty(Bucket.Keys);
        Assert.Equal(requests, Bucket.Requests.Count);
    }

    [Theory, InlineData(501, "NotImplemented"), InlineData(405, "MethodNotAllowed"), InlineData(400, "InvalidArgument")]
    public void Without_batches_files_are_deleted_one_by_one_and_may_be_missing(int status, string code)
    {
        Bucket.WithoutBatches = Answer.Error(status, code, "There are no batches.");

        _target.Delete(["data/missing", .. Add(3)], default);

        Assert.Empty(Bucket.Keys);
        Assert.Equal((1, 4), (Bucket.CountOf("DeleteBatch"), Bucket.CountOf("Delete")));
    }

    [Theory, InlineData(true, 1500), InlineData(false, 5)]
    public void A_denied_delete_is_reported_and_the_other_files_are_deleted(bool hasBatches, int files)
    {
        Bucket.WithoutBatches = hasBatches ? null : Answer.Error(501, "NotImplemented", "There are no batches.");
        string[] denied = ["shop/data/0001", "shop/data/0003"];
        Bucket.DeniesDeleting = key => denied.Contains(key);

        var failure = FailureOf(() => _target.Delete(Add(files), default));

        Assert.Equal(denied, Bucket.Keys);
        Assert.Equal(
            "the server refused to delete s3://backups/shop/data/0001 and 1 more: Access Denied (AccessDenied)",
            failure);
    }

    [Fact]
    public void Deleting_one_by_one_gives_up_if_everything_is_denied()
    {
        Bucket.WithoutBatches = Answer.Error(501, "NotImplemented", "There are no batches.");
        Bucket.DeniesDeleting = _ => true;

        FailureOf(() => _target.Delete(Add(100), default));

        Assert.Equal(20, Bucket.CountOf("Delete"));
    }

    private static string FailureOf(Action call) => Assert.Throws<BackupTargetException>(call).Message;

    private string ListingFailure() => FailureOf(() => _ = _target.List("data/", default).ToList());

    private string[] Add(int files)
    {
        string[] names = [.. Enumerable.Range(0, files).Select(file => $"data/{file:d4}")];
        foreach (var name in names)
        {
            Bucket.Versions[$"shop/{name}"] = [1, 2, 3];
        }

        return names;
    }
}
