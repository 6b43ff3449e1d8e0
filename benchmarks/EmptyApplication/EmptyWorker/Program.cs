var app = WebApplication.Create(args);
app.MapGet("/products", () => "");
app.Run();
