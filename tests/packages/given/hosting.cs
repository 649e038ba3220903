global using static Given;

using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using ShardedKv;
using ShardedKv.Core.Operations;
using ShardedKv.Hosting;

/// <summary>The names that the examples of hosting.md assume.</summary>
public static class Given
{
    public static IClusterOperator cluster
    {
        get
        {
            var builder = Host.CreateApplicationBuilder();
            builder.Services.AddShardedKv("shop");
            var host = builder.Build();
            host.Start();
            host.Services.GetRequiredService<KvStore>().CountAsync("").Wait();
            return host.Services.GetRequiredService<IClusterOperator>();
        }
    }
}
