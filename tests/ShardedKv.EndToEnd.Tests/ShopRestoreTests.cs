using System.Security.Cryptography;

namespace ShardedKv.EndToEnd.Tests;

public sealed class ShopRestoreTests
{
    [SkippableFact]
    public async Task The_shop_loses_all_its_disks_and_comes_back_from_S3_with_its_projection()
    {
        Skip.IfNot(S3Server.IsInstalled, S3Server.Missing);
        using var folder = new TestFolder();
        await using var s3 = await S3Server.StartAsync(folder.Sub("s3"));
        await File.WriteAllTextAsync(folder.Sub("key"), Convert.ToBase64String(RandomNumberGenerator.GetBytes(32)));

        // The settings are the same at the first start and after the disaster.
        using var shops = new TestShops(
            folder.Sub("disks"),
            $"--Store:Settings:backup.target={s3.Target}",
            $"--Store:Settings:backup.encryption-key-file={folder.Sub("key")}",
            "--Store:Settings:backup.interval=1s",
            "--Store:Settings:backup.write-hold-max=1s",
            "--Store:Settings:backup.restore-on-start=on");
        S3Server.Credentials.ToList().ForEach(pair => shops.Environment[pair.Key] = pair.Value);
        await shops.OpenAsync(TestShops.Built);
        await shops.SendAsync(HttpMethod.Put, 0, "carts/17/1?product=lamp");
        await shops.SendAsync(HttpMethod.Put, 1, "orders/42/1/book");
        await shops.SendAsync(HttpMethod.Post, 2, "orders/42/shipment");
        await shops.SendAsync(HttpMethod.Put, 0, "orders/43/1/book");
        await shops.SalesAreAsync("""{"book":2}""");

        // The next point may have been begun already, and its predecessor's line may still be on its way here.
        var points = Points();
        await shops.UntilAsync("the orders are backed up", () => Task.FromResult(Points() >= points + 3));
        shops.Kill();
        Directory.Delete(folder.Sub("disks"), recursive: true);
        await shops.OpenAsync(TestShops.Built);

        Assert.Equal("""{"Products":{"1":"lamp"}}""", await shops.GetAsync(1, "carts/17"));
        Assert.Equal(
            """{"items":[{"line":"1","product":"book"}],"isShipped":true}""", await shops.GetAsync(2, "orders/42"));
        await shops.SendAsync(HttpMethod.Put, 1, "orders/43/1/book");
        await shops.SendAsync(HttpMethod.Put, 1, "orders/43/2/pen");
        await shops.SalesAreAsync("""{"book":2,"pen":1}""");

        int Points() => shops.Lines.Count(line => line.Contains("Backed up", StringComparison.Ordinal));
    }
}
