using System.Net.Http.Json;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Mvc.Testing;
using ShardedKv.TestKit;

namespace Starter.Web_App.Carts.Tests;

/// <summary>The whole application, with an empty store of its own for each test class.</summary>
public sealed class TestApplication : WebApplicationFactory<Program>
{
    protected override void ConfigureWebHost(IWebHostBuilder builder) =>
        builder.ConfigureServices(services => services.AddShardedKvTestNode());
}

public sealed class WebTests(TestApplication application) : IClassFixture<TestApplication>
{
    [Fact]
    public async Task A_product_lists_the_cart_that_it_was_put_into()
    {
        using var client = application.CreateClient();

        using var put = await client.PutAsync("/carts/17/items/book", content: null);
        var carts = await client.GetFromJsonAsync<string[]>("/products/book/carts");

        put.EnsureSuccessStatusCode();
        Assert.Equal("17", Assert.Single(carts!));
    }
}
